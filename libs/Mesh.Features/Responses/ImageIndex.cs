using Mesh.Store;

namespace Mesh.Features.Responses;

/// <summary>The images of one response.</summary>
/// <param name="IsEvicted">They are to be deleted. The entry stays until then, so that another router can finish the work.</param>
public sealed record ImageEntry(string Id, string? Owner, long Bytes, DateTimeOffset Expires, bool IsEvicted = false);

/// <summary>The responses that have images, oldest first, in one key that all routers share. A state store cannot list its keys.</summary>
public sealed class ImageIndex(IStateStore store, TimeProvider time)
{
    private const string Key = "response-images";

    /// <summary>Without those that have expired.</summary>
    /// <exception cref="StateStoreException">The store does not answer.</exception>
    public async Task<ImageEntry[]> ReadAsync(CancellationToken cancellationToken) =>
        Unexpired((await store.ReadAsync<ImageEntry[]>(Key, cancellationToken)).Value);

    /// <param name="change">Is called again if another request has changed the index meanwhile.</param>
    /// <returns>The entries after the change.</returns>
    /// <exception cref="StateStoreException">The store does not answer, or is too busy.</exception>
    public async Task<ImageEntry[]> ChangeAsync(Func<ImageEntry[], IEnumerable<ImageEntry>> change, CancellationToken cancellationToken)
    {
        ImageEntry[] changed = [];
        await store.UpdateAsync<ImageEntry[]>(Key, stored =>
        {
            var entries = Unexpired(stored);
            changed = [.. change(entries)];
            return changed.SequenceEqual(entries) ? null : changed;
        }, time, cancellationToken);
        return changed;
    }

    private ImageEntry[] Unexpired(ImageEntry[]? entries) => Array.FindAll(entries ?? [], entry => entry.Expires > time.GetUtcNow());
}
