using Mesh.Contracts.Labels;
using Router.Api.Features.Memory.Search;
using Router.Api.Features.Memory.Storage;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory.Recall;

/// <summary>Finds the memories that a caller's question may use.</summary>
internal sealed class MemoryFinder(MemoryFollower follower, MemoryTable table, MemorySearch search, IKnownLabels labels)
{
    /// <summary>Finds none if the store cannot confirm them. A memory whose text is quarantined by now is left out.</summary>
    public async ValueTask<StoredMemory[]> FindAsync(Caller caller, string question, CancellationToken cancellationToken)
    {
        if (!await follower.ConfirmAsync(caller, cancellationToken))
            return [];
        var hits = await search.FindAsync(table.Shared().Count > 0 ? [caller.Id, MemoryTable.SharedScope] : [caller.Id], question, cancellationToken);
        return
        [
            .. hits.Select(hit => table.Find(caller, hit.Id)).OfType<StoredMemory>().Select(memory => PreferOwn(caller, memory)).DistinctBy(memory => memory.Id)
                .Where(memory => labels.OfExchange(memory.Question, memory.Correction) != Label.Quarantined),
        ];
    }

    /// <summary>The caller's own correction wins, even if the shared one is closer to the question's words.</summary>
    private StoredMemory PreferOwn(Caller caller, StoredMemory memory) =>
        memory.Owner != caller.Id && search.Replaces(caller.Id, memory.Question, memory.Correction) is [var own, ..] ? table.Find(caller, own) ?? memory : memory;
}
