using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;

namespace Mesh.Features.Images;

/// <summary>Counts the bytes of one request's images.</summary>
/// <param name="reserve">See <see cref="RequestOrigin.ReserveBytes"/>.</param>
public sealed class ImageAllowance(Action<long>? reserve)
{
    private long _loaded;

    /// <exception cref="ImageException">The next file may not be so long.</exception>
    public void Check(long length)
    {
        if (length > ImageLimits.Bytes)
            throw new ImageException($"The file is too large. The limit is {ImageLimits.Bytes >> 20} MiB.");
        if (_loaded + length > ImageLimits.RequestBytes)
            throw new ImageException($"The request's images are too large. The limit is {ImageLimits.RequestBytes >> 20} MiB for all of them.");
    }

    /// <inheritdoc cref="Check"/>
    public void Add(ImageFile file)
    {
        Check(file.Bytes.Length);
        _loaded += file.Bytes.Length;
    }

    /// <summary>Counts bytes that did not come in the body as if they had: a small request may name large images.</summary>
    /// <exception cref="ApiException">Busy: the budget is used up.</exception>
    public void Reserve(long bytes) => reserve?.Invoke(bytes);
}
