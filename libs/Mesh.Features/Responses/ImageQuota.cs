using Mesh.Platform.Keys;

namespace Mesh.Features.Responses;

/// <summary>The images of one response.</summary>
public sealed record ImageEntry(string Id, string Owner, long Bytes);

/// <summary>Bounds the stored images. Sizes are a third above those of the images' JSON.</summary>
/// <param name="KeyBytes">For one user. The default has room for the images of the largest request.</param>
public sealed record ImageQuota(long KeyBytes = 256 << 20, long TotalBytes = 512 << 20)
{
    /// <summary>A response counts as at least this, which bounds the number of entries.</summary>
    private const long MinBytes = 256 << 10;

    public static long BytesOf(IEnumerable<StoredImage> images) => Math.Max(MinBytes, images.Sum(image => (image.Length + 2L) / 3 * 4));

    /// <summary>
    /// The ids whose images must go for a new entry. Its user's oldest go until the user is within the limit. Where the total is still too
    /// large, the user who has the most loses the oldest.
    /// </summary>
    /// <param name="entries">Oldest first.</param>
    public List<string> Evicted(IReadOnlyList<ImageEntry> entries, ImageEntry added)
    {
        var (kept, evicted) = (entries.Append(added).ToList(), new List<string>());
        while (Crowded()?.First() is { } oldest && kept.Remove(oldest))
            evicted.Add(oldest.Id);
        return evicted;

        IEnumerable<ImageEntry>? Crowded()
        {
            var users = kept.ToLookup(entry => entry.Owner);
            // Without API keys, only the total counts.
            return added.Owner != UserIds.Local && Sum(users[added.Owner]) > KeyBytes ? users[added.Owner]
                : Sum(kept) > TotalBytes ? users.MaxBy(user => user.First() == added ? 0 : Sum(user))
                : null;
        }
    }

    private static long Sum(IEnumerable<ImageEntry> entries) => entries.Sum(entry => entry.Bytes);
}
