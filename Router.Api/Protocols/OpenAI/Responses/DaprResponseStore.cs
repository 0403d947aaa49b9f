using System.Globalization;
using System.Text.Json;
using Dapr.Client;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using ServiceDefaults;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>In the Dapr state store, a key for each and for each piece of an image, which the store forgets by itself.</summary>
internal sealed class DaprResponseStore(DaprClient dapr, IOptions<RegistryOptions> mesh, IOptions<RouterOptions> router, TimeProvider time) : IResponseStore
{
    /// <summary>A sidecar takes 4 MiB in one call, and a conversation is several of them.</summary>
    private const int MostBytes = 1 << 20;

    /// <summary>It is part of the stored form. As base64, a piece has the size of the largest response.</summary>
    private const int PieceBytes = 768 << 10;

    public Task<StoredResponse?> LoadAsync(string id, CancellationToken cancellationToken) =>
        Deadline.RunAsync(token => dapr.GetStateAsync<StoredResponse?>(mesh.Value.StateStore, Key(id), ConsistencyMode.Strong, null, token), cancellationToken);

    public async Task<byte[]?> LoadImageAsync(string id, StoredImage image, CancellationToken cancellationToken)
    {
        var bytes = new byte[image.Length];
        foreach (var (key, start, length) in Pieces(id, image))
        {
            var piece = await Deadline.RunAsync(token => dapr.GetStateAsync<byte[]?>(mesh.Value.StateStore, key, ConsistencyMode.Strong, null, token), cancellationToken);
            if (piece?.Length != length)
                return null;
            piece.CopyTo(bytes, start);
        }
        return bytes;
    }

    public async Task SaveAsync(string id, StoredResponse response, IReadOnlyList<ReadOnlyMemory<byte>> images, CancellationToken cancellationToken)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(response, dapr.JsonSerializerOptions);
        if (bytes.Length > MostBytes)
            throw new ResponseStoreException($"The response has {bytes.Length} bytes; at most {MostBytes} can be stored.");
        // The response comes first, so that no image expires before it and each can be found to be deleted.
        await PutAsync(Key(id), response, cancellationToken);
        try
        {
            foreach (var (image, content) in (response.Images ?? []).Zip(images))
                foreach (var (key, start, length) in Pieces(id, image))
                    await PutAsync(key, content.Slice(start, length), cancellationToken);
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
        var images = (await LoadAsync(id, cancellationToken))?.Images ?? [];
        // The response goes last, so that a deletion that failed can be repeated.
        foreach (var key in images.SelectMany(image => Pieces(id, image)).Select(piece => piece.Key).Append(Key(id)))
            await Deadline.RunAsync(token => dapr.DeleteStateAsync(mesh.Value.StateStore, key, new() { Consistency = ConsistencyMode.Strong }, null, token), cancellationToken);
    }

    /// <summary>As JSON, which every store takes.</summary>
    private Task PutAsync<T>(string key, T value, CancellationToken cancellationToken)
    {
        var metadata = new Dictionary<string, string> { ["ttlInSeconds"] = ((long)router.Value.ResponseTtl.TotalSeconds).ToString(CultureInfo.InvariantCulture) };
        return Deadline.RunAsync(
            token => dapr.SaveStateAsync(mesh.Value.StateStore, key, value, new() { Consistency = ConsistencyMode.Strong }, metadata, token), cancellationToken);
    }

    private static IEnumerable<(string Key, int Start, int Length)> Pieces(string id, StoredImage image)
    {
        for (var start = 0; start < image.Length; start += PieceBytes)
            yield return ($"{Key(id)}-image-{image.Item}-{image.Index}-{start / PieceBytes}", start, Math.Min(PieceBytes, image.Length - start));
    }

    private static string Key(string id) => "response-" + id;

    private SidecarDeadline Deadline =>
        new(mesh.Value.CallTimeout, time, fault => new ResponseStoreException($"The state store '{mesh.Value.StateStore}' is unavailable: {fault.Message}", fault));
}
