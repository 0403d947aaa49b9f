using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Features.Memory.Search;
using Mesh.Store;

namespace Mesh.Features.Memory.Storage;

public sealed class MemoryData(MemoryStore store, MemoryTable table, MemoryWriter writer, MemorySearch search) : IUserData
{
    private const int MovedAtOnce = 2000;

    public string Name => "memories";

    /// <summary>Memories from before format 48 are in the table only once they have been moved.</summary>
    public Task FlushAsync(CancellationToken cancellationToken) => store.RefreshAsync(cancellationToken);

    /// <summary>With the fields that <c>mesh remember import</c> takes.</summary>
    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await store.RefreshAsync(cancellationToken);
        foreach (var memory in ids.SelectMany(table.OwnedBy))
            yield return JsonSerializer.SerializeToElement(new
            {
                id = memory.Id,
                question = memory.Question,
                correction = memory.Correction,
                created = memory.Created,
                label = memory.Label.Name(),
                untrusted_machines = memory.UntrustedMachines,
            });
    }

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) => writer.ClearAsync(ids.Contains, cancellationToken);

    public async Task MoveAsync(string from, string to, CancellationToken cancellationToken)
    {
        while (table.Usage().ContainsKey(from))
            await store.ChangeAsync(_ => PlanMove(from, to), cancellationToken);
    }

    /// <summary>Of two corrections of one question, the newer stays, as for one user. One that was offered for sharing always stays.</summary>
    private RowChange<StoredMemory>? PlanMove(string from, string to)
    {
        var (moved, removed) = (new List<StoredMemory>(), new HashSet<string>());
        foreach (var memory in table.OwnedBy(from).Take(MovedAtOnce))
        {
            var same = search.Replaces(to, memory.Question, memory.Correction).Select(table.Find).OfType<StoredMemory>()
                .ToLookup(other => string.CompareOrdinal(other.Id, memory.Id) > 0);
            removed.UnionWith([memory.Id, .. same[false].Where(older => !older.IsOffered).Select(older => older.Id)]);
            if (memory.IsOffered || !same[true].Any())
                moved.Add(memory with { Owner = to });
        }
        return removed.Count == 0 ? null : new(moved, removed);
    }
}
