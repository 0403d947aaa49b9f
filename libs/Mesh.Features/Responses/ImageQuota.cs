namespace Mesh.Features.Responses;

/// <summary>Bounds the stored images, because the state store also holds the ledger. Sizes are bytes in the store.</summary>
/// <param name="KeyBytes">For one API key. The default has room for the images of the largest request.</param>
public sealed record ImageQuota(long KeyBytes = 256 << 20, long TotalBytes = 512 << 20)
{
    /// <summary>A response counts as at least this, which bounds the length of the index.</summary>
    private const long MinBytes = 256 << 10;

    /// <summary>The store has their JSON as base64.</summary>
    public static long BytesOf(IEnumerable<StoredImage> images) => Math.Max(MinBytes, images.Sum(image => (image.Length + 2L) / 3 * 4));

    /// <summary>
    /// The entries with a new one. Its key's oldest are marked as evicted until the key is within its limit. Where the total is still too
    /// large, the key that has the most loses its oldest.
    /// </summary>
    public IEnumerable<ImageEntry> Add(IReadOnlyList<ImageEntry> entries, ImageEntry added)
    {
        var kept = entries.Where(entry => !entry.IsEvicted).Append(added).ToList();
        while (Crowded() is { } key)
            kept.Remove(key.First());
        var ids = kept.Select(entry => entry.Id).ToHashSet();
        return entries.Append(added).Select(entry => entry with { IsEvicted = !ids.Contains(entry.Id) });

        IEnumerable<ImageEntry>? Crowded()
        {
            var keys = kept.ToLookup(entry => entry.Owner);
            // Without API keys, only the total counts.
            return added.Owner is not null && Sum(keys[added.Owner]) > KeyBytes ? keys[added.Owner]
                : Sum(kept) > TotalBytes ? keys.MaxBy(key => key.First() == added ? 0 : Sum(key))
                : null;
        }
    }

    private static long Sum(IEnumerable<ImageEntry> entries) => entries.Sum(entry => entry.Bytes);
}
