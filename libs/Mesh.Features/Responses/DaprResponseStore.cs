using System.Text.Json;
using Dapr.Client;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Responses;

/// <summary>In the Dapr state store, a key for each and for each piece of an image, which the store forgets by itself.</summary>
public sealed class DaprResponseStore(
    DaprClient dapr, IOptions<RegistryOptions> mesh, IOptions<RouterOptions> router, TimeProvider time, ResponseList? list = null) : IResponseStore
{
    /// <summary>A sidecar takes 4 MiB in one call, and a conversation is several of them.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>It is part of the stored form. As base64, a piece has the size of the largest response.</summary>
    private const int PieceBytes = 768 << 10;

    private readonly DaprState _state = new(dapr, mesh.Value.StateStore, mesh.Value.CallTimeout, time);

    public ImageQuota Quota { get; init; } = new();

    public async Task<StoredResponse?> LoadAsync(string id, CancellationToken cancellationToken) =>
        (await _state.ReadAsync<StoredResponse>(Key(id), cancellationToken)).Value;

    public async Task<byte[]?> LoadImageAsync(string id, StoredImage image, CancellationToken cancellationToken)
    {
        var bytes = new byte[image.Length];
        foreach (var (key, start, length) in Pieces(id, image))
        {
            var (piece, _) = await _state.ReadAsync<byte[]>(key, cancellationToken);
            if (piece?.Length != length)
                return null;
            piece.CopyTo(bytes, start);
        }
        return bytes;
    }

    /// <summary>The last piece is written last and deleted first.</summary>
    public async Task<bool> HasImagesAsync(string id, IReadOnlyList<StoredImage> images, CancellationToken cancellationToken) =>
        (await _state.ReadAsync<byte[]>(Pieces(id, images[^1]).Last().Key, cancellationToken)).Value is not null;

    public async Task SaveAsync(string id, StoredResponse response, IReadOnlyList<ReadOnlyMemory<byte>> images, CancellationToken cancellationToken)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(response, dapr.JsonSerializerOptions);
        if (bytes.Length > MaxBytes)
            throw new StateStoreException($"The response has {bytes.Length} bytes; at most {MaxBytes} can be stored.");
        list?.Add(id, response, time.GetUtcNow() + router.Value.ResponseTtl);
        // The response comes first, so that no image expires before it and each can be found to be deleted.
        await _state.PutAsync(Key(id), response, router.Value.ResponseTtl, cancellationToken);
        if (response.Images is not { Count: > 0 } places)
            return;
        try
        {
            var expires = time.GetUtcNow() + router.Value.ResponseTtl;
            await MakeRoomAsync(new(id, response.Owner, ImageQuota.BytesOf(places), expires), cancellationToken);
            foreach (var (image, content) in places.Zip(images))
                foreach (var (key, start, length) in Pieces(id, image))
                    await _state.PutAsync(key, content.Slice(start, length), router.Value.ResponseTtl, cancellationToken);
            // Another request may have evicted them before all were written.
            if (!(await Index.ReadAsync(cancellationToken)).Any(entry => entry.Id == id && !entry.IsEvicted))
                await DeleteImagesAsync(id, cancellationToken);
        }
        catch
        {
            // Also where the client has left. What the store does not delete now expires.
            await DeleteAsync(id, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    public async Task DeleteAsync(string id, CancellationToken cancellationToken)
    {
        if (await DeleteImagesAsync(id, cancellationToken))
            await Index.ChangeAsync(entries => entries.Where(entry => entry.Id != id), cancellationToken);
        // The response goes last, so that a deletion that failed can be repeated.
        await _state.DeleteAsync(Key(id), cancellationToken);
    }

    private async Task MakeRoomAsync(ImageEntry added, CancellationToken cancellationToken)
    {
        var all = await Index.ChangeAsync(entries => entries.Contains(added) ? entries : Quota.Add(entries, added), cancellationToken);
        var evicted = all.Where(entry => entry.IsEvicted).Select(entry => entry.Id).ToHashSet();
        foreach (var id in evicted)
            await DeleteImagesAsync(id, cancellationToken);
        if (evicted.Count > 0)
            await Index.ChangeAsync(entries => entries.Where(entry => !evicted.Contains(entry.Id)), cancellationToken);
    }

    /// <returns>Whether the response names any.</returns>
    private async Task<bool> DeleteImagesAsync(string id, CancellationToken cancellationToken)
    {
        var images = (await LoadAsync(id, cancellationToken))?.Images ?? [];
        foreach (var piece in images.SelectMany(image => Pieces(id, image)).Reverse())
            await _state.DeleteAsync(piece.Key, cancellationToken);
        return images.Count > 0;
    }

    private static IEnumerable<(string Key, int Start, int Length)> Pieces(string id, StoredImage image)
    {
        for (var start = 0; start < image.Length; start += PieceBytes)
            yield return ($"{Key(id)}-image-{image.Item}-{image.Index}-{start / PieceBytes}", start, Math.Min(PieceBytes, image.Length - start));
    }

    private static string Key(string id) => "response-" + id;

    private ImageIndex Index => new(_state, time);
}
