namespace Mesh.Contracts.Steps;

/// <param name="Owner">See <see cref="CacheScope.OwnerOf"/>.</param>
/// <param name="Stamp">Unix milliseconds at the router. It tells one deletion from the next, and is compared with no other clock.</param>
public sealed record PromptDeletion(ulong Owner, long Stamp);

/// <summary>
/// The owners whose prompts were deleted lately, the oldest first (format 41). Every runner gets the whole list again and again,
/// so one that was away misses nothing. It carries out each deletion once.
/// </summary>
public sealed record PromptDeletions(IReadOnlyList<PromptDeletion> All)
{
    public const int MaxCount = 4096;

    /// <summary>A runner that was away for longer has deleted the files as expired.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);

    public static PromptDeletions None { get; } = new([]);

    public bool IsNewerThan(PromptDeletions other) => Newest() > other.Newest();

    public PromptDeletions At(DateTimeOffset now) => new([.. All.Where(one => one.Stamp > (now - Lifetime).ToUnixTimeMilliseconds())]);

    public PromptDeletions With(IReadOnlyCollection<ulong> owners, DateTimeOffset now)
    {
        var stamp = Math.Max(now.ToUnixTimeMilliseconds(), Newest() + 1);
        var added = owners.Select(owner => new PromptDeletion(owner, stamp));
        return new([.. At(now).All.Where(one => !owners.Contains(one.Owner)).Concat(added).TakeLast(MaxCount)]);
    }

    private long Newest() => All is [.., var last] ? last.Stamp : 0;
}
