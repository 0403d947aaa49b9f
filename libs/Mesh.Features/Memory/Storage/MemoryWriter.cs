using System.Security.Cryptography;
using Mesh.Contracts.Requests;
using Mesh.Features.Memory.Search;
using Mesh.Governance.Http;
using Mesh.Memory;
using Mesh.Store;

namespace Mesh.Features.Memory.Storage;

/// <param name="Replaced">The ids of the owner's older memories that asked the same.</param>
/// <param name="SuggestedEmbedder">See <see cref="EmbedderSuggestion"/>.</param>
public sealed record AddedMemory(StoredMemory Memory, string[] Replaced, string? SuggestedEmbedder = null);

/// <summary>Adds, offers and deletes memories. A halted mesh learns nothing, but it still deletes.</summary>
public sealed class MemoryWriter(
    MemoryStore store, MemoryTable table, MemorySearch search, EmbedderSuggestion suggestion, MemoryLimits limits, IMeshNode node, TimeProvider time)
{
    /// <param name="drafts">Of one owner, oldest first.</param>
    public async Task<List<AddedMemory>> AddAsync(StoredMemory[] drafts, CancellationToken cancellationToken)
    {
        RefuseIfHalted();
        List<AddedMemory> added = [];
        await store.ChangeAsync(version => Plan(drafts, version, added), cancellationToken);
        added[0] = added[0] with { SuggestedEmbedder = suggestion.For(drafts[0].Owner) };
        return added;
    }

    /// <returns>Null if the owner has no such memory.</returns>
    public async Task<StoredMemory?> OfferAsync(string owner, string id, CancellationToken cancellationToken)
    {
        RefuseIfHalted();
        await store.ChangeAsync(
            _ => Find(owner, id) is { IsOffered: false } memory ? new([memory with { IsOffered = true }], [id]) : null, cancellationToken);
        return Find(owner, id);
    }

    /// <returns>False if the owner has no such memory.</returns>
    public async Task<bool> DeleteAsync(string owner, string id, CancellationToken cancellationToken)
    {
        RowChange<StoredMemory>? deletion = null;
        await store.ChangeAsync(_ => Find(owner, id) is null ? null : deletion = new([], [id]), cancellationToken);
        return deletion is not null;
    }

    /// <returns>How many memories these owners had.</returns>
    public async Task<int> ClearAsync(Func<string, bool> isOwner, CancellationToken cancellationToken)
    {
        string[] ids = [];
        await store.ChangeAsync(_ =>
            (ids = [.. table.Usage().Keys.Where(isOwner).SelectMany(table.OwnedBy).Select(memory => memory.Id)]) is [] ? null : new([], ids),
            cancellationToken);
        return ids.Length;
    }

    private RowChange<StoredMemory> Plan(StoredMemory[] drafts, long version, List<AddedMemory> added)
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
        return new(kept, [.. removed.Select(memory => memory.Id)]);
    }

    private StoredMemory? Find(string owner, string id) => table.Find(id) is { } memory && memory.Owner == owner ? memory : null;

    private void RefuseIfHalted()
    {
        if (node.IsHalted)
            throw ApiErrors.Halted();
    }
}
