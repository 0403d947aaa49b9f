using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;

namespace Mesh.Features.Images;

/// <summary>An image of an earlier request. It is read from its store once, and only if it is needed.</summary>
/// <param name="length">Of what <paramref name="read"/> returns.</param>
/// <param name="read">Returns its <see cref="SentImage.Json"/>.</param>
public sealed class DeferredImage(string path, int length, Func<CancellationToken, Task<byte[]>> read) : ImageSource(path)
{
    private SentImage? _image;

    public async Task<SentImage> ReadAsync(ImageAllowance allowance, CancellationToken cancellationToken)
    {
        if (_image is not null)
            return _image;
        allowance.Reserve(length);
        return _image = new(Path, await read(cancellationToken));
    }
}
