namespace Mesh.Contracts.Images;

/// <summary>How finely a client wants an image to be read.</summary>
public enum ImageDetail
{
    Auto,
    Low,
    High,
}

/// <summary>Limits on the tokens of one image. A larger image is scaled down. An encoder's work grows with about their square.</summary>
public static class ImageTokenLimits
{
    /// <summary>The lowest that can be set.</summary>
    public const int Min = 64;

    /// <summary>For <see cref="ImageDetail.Low"/>: about 512 by 512 pixels.</summary>
    public const int Low = 256;

    /// <summary>The default for an encoder on a CPU.</summary>
    public const int Cpu = 1024;

    /// <summary>Leaves a projector its own limit.</summary>
    public const int Max = 4096;
}
