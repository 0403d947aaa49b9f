using System.Security.Cryptography;

namespace Mesh.Contracts.Images;

/// <summary>The bytes of an image as the client sent them, such as a PNG or a JPEG. Nobody may change them.</summary>
public sealed class ImageFile(ReadOnlyMemory<byte> bytes)
{
    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    /// <summary>SHA-256 of the bytes, in lower-case hex.</summary>
    public string Hash { get; } = Convert.ToHexStringLower(SHA256.HashData(bytes.Span));

    /// <summary>What experts and servers get: the same picture, without its place, date and other metadata.</summary>
    public ImageFile WithoutMetadata => field ??= ImageMetadata.Remove(Bytes.Span) is { } plain ? new(plain) : this;
}

/// <summary>What is beyond these limits is refused before it is decoded.</summary>
public static class ImageLimits
{
    /// <summary>Of one file.</summary>
    public const int Bytes = 48 << 20;

    /// <summary>Of all files of a request.</summary>
    public const int RequestBytes = 96 << 20;

    /// <summary>Width times height. A phone's largest usual photo has 108 million.</summary>
    public const int Pixels = 120_000_000;

    /// <summary>Images in one request, with its history.</summary>
    public const int Count = 256;

    /// <summary>For the encoder's work on one image. A large one takes many minutes on a small CPU.</summary>
    public static readonly TimeSpan EncodeTimeout = TimeSpan.FromMinutes(30);
}

/// <summary>An image cannot be used. The message says why in whole sentences, and has nothing of the image's content.</summary>
/// <param name="isInvalid">The file is at fault, and not the encoder.</param>
public sealed class ImageException(string message, bool isInvalid = true) : Exception(message)
{
    public bool IsInvalid { get; } = isInvalid;
}
