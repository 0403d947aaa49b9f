using Mesh.Store;

namespace Mesh.Features.Responses;

/// <summary>The responses from before format 48, in Dapr's state: a key for each, and for each piece of an image.</summary>
public sealed class FormerResponses(FormerState state)
{
    private const int PieceBytes = 768 << 10;

    public Task<StoredResponse?> LoadAsync(string id, CancellationToken cancellationToken) => state.ReadAsync<StoredResponse>(Key(id), cancellationToken);

    public async Task<byte[]?> LoadImageAsync(string id, StoredImage image, CancellationToken cancellationToken)
    {
        var bytes = new List<byte>();
        foreach (var key in Pieces(id, image))
            bytes.AddRange(await state.ReadAsync<byte[]>(key, cancellationToken) ?? []);
        return bytes.Count == image.Length ? [.. bytes] : null;
    }

    /// <summary>The last piece was written last, and is deleted first.</summary>
    public async Task<bool> HasImagesAsync(string id, IReadOnlyList<StoredImage> images, CancellationToken cancellationToken) =>
        await state.ReadAsync<byte[]>(Pieces(id, images[^1]).Last(), cancellationToken) is not null;

    /// <summary>The response goes last, so that a deletion that failed can be repeated.</summary>
    public async Task DeleteAsync(string id, CancellationToken cancellationToken)
    {
        var images = (await LoadAsync(id, cancellationToken))?.Images ?? [];
        foreach (var key in images.SelectMany(image => Pieces(id, image)).Reverse().Append(Key(id)))
            await state.DeleteAsync(key, cancellationToken);
    }

    private static IEnumerable<string> Pieces(string id, StoredImage image) =>
        Enumerable.Range(0, (image.Length + PieceBytes - 1) / PieceBytes).Select(piece => $"{Key(id)}-image-{image.Item}-{image.Index}-{piece}");

    private static string Key(string id) => "response-" + id;
}
