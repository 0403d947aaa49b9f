using Mesh.Contracts.Images;

namespace Mesh.Contracts.Requests;

/// <summary>An image in a text of a request. The text is what a model without a projector reads. A model that sees reads the image in place of a range of it.</summary>
/// <param name="Source">It is read only for a model that sees.</param>
/// <param name="Start">Of that range, in UTF-16 characters.</param>
/// <param name="Length">Of that range, 0 or more.</param>
public sealed record ImagePart(ImageSource Source, int Start, int Length)
{
    /// <summary>A request is plain data, and an exception changes when it is thrown.</summary>
    private readonly (ErrorKind, string, string?, string?)? _refusal;

    /// <summary>What a model without a projector answers. Null: it reads the text.</summary>
    public ApiException? Refusal
    {
        get => _refusal is var (kind, message, parameter, code) ? new(kind, message, parameter, code) : null;
        init => _refusal = value is null ? null : (value.Kind, value.Message, value.Parameter, value.Code);
    }

    /// <summary>The user has just sent it, and can send another. Any other image that cannot be read is replaced by a note.</summary>
    public bool IsInQuestion { get; init; }

    public ImageDetail Detail { get; init; }

    /// <summary>The limit under which <see cref="Tokens"/> were made.</summary>
    public int MaxTokens { get; init; } = ImageTokenLimits.Max;

    /// <summary>What the model reads for the image. Null until the request is planned, and for a model without a projector.</summary>
    public IReadOnlyList<int>? Tokens { get; init; }

    /// <summary>The file for a model that reads files. Its <see cref="Tokens"/> are then empty.</summary>
    public ReadOnlyMemory<byte> Converted { get; init; }

    /// <summary>The texts before, between and behind the images: one more than there are images.</summary>
    public static IEnumerable<string> Split(string text, IReadOnlyList<ImagePart> images)
    {
        var end = 0;
        foreach (var image in images)
        {
            yield return text[end..image.Start];
            end = image.Start + image.Length;
        }
        yield return text[end..];
    }
}

/// <summary>Where a request has an image. It is a class, so that printing a request prints no image.</summary>
/// <param name="path">The field of the request, for errors.</param>
public abstract class ImageSource(string path)
{
    public string Path { get; } = path;
}

/// <summary>A file, or else why there is none, in whole sentences.</summary>
public readonly record struct LoadedImage(ImageFile? File, string? Fault = null);

/// <summary>Gets the files of a request's images.</summary>
public interface IImageLoader
{
    /// <param name="reserve">Gets the bytes that did not come in the request's body. It may refuse them.</param>
    /// <returns>One for each image, in their order. Files are within <see cref="ImageLimits"/> and of a known format, but not decoded yet.</returns>
    /// <exception cref="ApiException">Invalid: an image of the question cannot be had. The message names it and the cause.</exception>
    Task<IReadOnlyList<LoadedImage>> LoadAsync(IReadOnlyList<ImagePart> images, Action<long>? reserve, CancellationToken cancellationToken);

    /// <summary>The picture as the mesh's own models see it, in a file that every server reads: an upright, opaque PNG or JPEG.</summary>
    /// <param name="maxPixels">A larger picture is scaled down.</param>
    /// <exception cref="ImageException">The file is broken.</exception>
    Task<ReadOnlyMemory<byte>> ConvertAsync(ImageFile file, int maxPixels, CancellationToken cancellationToken);
}
