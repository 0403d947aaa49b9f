using System.Security.Cryptography;
using Mesh.Contracts.Requests;
using Mesh.Features.Memory.Search;
using Mesh.Governance.Http;
using Mesh.Memory;

namespace Mesh.Features.Memory.Storage;

/// <param name="Replaced">The ids of the owner's older memories that asked the same.</param>
/// <param name="SuggestedEmbedder">See <see cref="EmbedderSuggestion"/>.</param>
public sealed record AddedMemory(StoredMemory Memory, string[] Replaced, string? SuggestedEmbedder = null);

/// <summary>Adds, offers and deletes memories. A halted mesh learns nothing, but it still deletes.</summary>
public sealed class MemoryWriter(
    MemoryPages pages, MemoryTable table, MemorySearch search, EmbedderSuggestion suggestion, MemoryLimits limits, IMeshNode node, TimeProvider time)
{
    /// <param name="drafts">Of one owner, oldest first.</param>
    public async Task<List<AddedMemory>> AddAsync(StoredMemory[] drafts, CancellationToken cancellationToken)
    {
        RefuseIfHalted();
        var size = drafts.Sum(draft => draft.StoredBytes) <= MemoryPages.MaxChangeBytes ? drafts.Length : MemoryPages.MaxChangeBytes / drafts.Max(draft => draft.StoredBytes);
        List<AddedMemory> all = [], added = [];
        foreach (var chunk in drafts.Chunk(size))
        {
            await pages.ChangeAsync(version =>
            {
                // The limits refuse the whole list before a part of it is stored.
                if (all.Count == 0 && size < drafts.Length)
                    Plan(drafts, version, []);
                return Plan(chunk, version, added = []);
            }, cancellationToken);
            all.AddRange(added);
        }
        all[0] = all[0] with { SuggestedEmbedder = suggestion.For(drafts[0].Owner) };
        return all;
    }

    /// <returns>Null if the owner has no such memory.</returns>
    public async Task<StoredMemory?> OfferAsync(string owner, string id, CancellationToken cancellationToken)
    {
        RefuseIfHalted();
        await pages.ChangeAsync(_ => Find(owner, id) is { IsOffered: false } memory ? new([memory with { IsOffered = true }], [id], []) : null, cancellationToken);
        return Find(owner, id);
    }

    /// <returns>False if the owner has no such memory.</returns>
    public async Task<bool> DeleteAsync(string owner, string id, CancellationToken cancellationToken)
    {
        MemoryChange? deletion = null;
        await pages.ChangeAsync(_ => Find(owner, id) is null ? null : deletion = new([], [id], []), cancellationToken);
        return deletion is not null;
    }

    /// <returns>How many memories these owners had.</returns>
    public async Task<int> ClearAsync(Func<string, bool> isOwner, CancellationToken cancellationToken)
    {
        var count = 0;
        await pages.ChangeAsync(_ =>
        {
            var owners = table.Usage().Where(usage => isOwner(usage.Key)).ToArray();
            count = owners.Sum(usage => usage.Value.Count);
            return count == 0 ? null : new([], [], [.. owners.Select(usage => usage.Key)]);
        }, cancellationToken);
        return count;
    }

    private MemoryChange Plan(StoredMemory[] drafts, long version, List<AddedMemory> added)
    {
        var (owner, earlier, gone) = (drafts[0].Owner, new MemoryIndex(), new HashSet<string>());
        foreach (var (i, draft) in drafts.Index())
        {
            var memory = draft with
            {
                Id = $"mem_{version:x12}{i:x3}{RandomNumberGenerator.GetHexString(5, lowercase: true)}",
                Salt = RandomNumberGenerator.GetHexString(32, lowercase: true),
                Created = time.GetUtcNow().ToUnixTimeSeconds(),
            };
            var same = search.Replaces(owner, memory.Question, memory.Correction).Concat(earlier.Replaces(owner, memory.Question, memory.Correction));
            added.Add(new(memory, [.. same.Where(gone.Add)]));
            earlier.Add(owner, memory.Id, memory.Question, memory.Correction);
        }
        StoredMemory[] kept = [.. added.Select(one => one.Memory).Where(memory => !gone.Contains(memory.Id))];
        StoredMemory[] removed = [.. gone.Select(id => Find(owner, id)).OfType<StoredMemory>()];
        limits.Check(table.Usage(), owner, kept.Length - removed.Length, kept.Sum(memory => memory.TextBytes) - removed.Sum(memory => memory.TextBytes));
        return new(kept, [.. removed.Select(memory => memory.Id)], []);
    }

    private StoredMemory? Find(string owner, string id) => table.Find(id) is { } memory && memory.Owner == owner ? memory : null;

    private void RefuseIfHalted()
    {
        if (node.IsHalted)
            throw ApiErrors.Halted();
    }
}
