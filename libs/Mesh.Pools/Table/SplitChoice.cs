using Mesh.Contracts.Experts;
using Mesh.Pools.Placement;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Table;

/// <summary>The worker of a model that is split, or waits to be. It is always named, because a move by Dapr would build a second chain.</summary>
internal static class SplitChoice
{
    /// <param name="taken">The keys of the workers that hold other replicas of its expert.</param>
    /// <returns>Null: no worker that is there has said that it would split it.</returns>
    public static WorkerProfile? Choose(Tenant expert, SplitHistory history, IReadOnlyList<WorkerProfile> workers, IEnumerable<string?> taken)
    {
        var willing = workers.Where(worker => worker.Hardware is not null && (expert.IsLoadedOn(worker) || !expert.RefusedBy.Contains(worker.Key)))
            .OrderBy(worker => worker.Key, StringComparer.Ordinal).ToList();
        if (history.Among(willing).ToList() is not [var best, ..] splitting)
            return null;
        var others = willing.FindAll(worker => !splitting.Contains(worker) && !taken.Contains(worker.Key));
        if (expert.Spec.Stages is not > 1 && others.MaxBy(worker => worker.Memory.BudgetBytes) is { Memory.BudgetBytes: var budget } largest
            && budget >= history.WholeBytes && budget > best.Memory.BudgetBytes)
            return largest;
        // The chain may be another router's, or from before this one started.
        if ((willing.Find(expert.IsLoadedOn) ?? willing.Find(worker => expert.LoadedOn(worker) is not null)) is { } loaded)
            return loaded;
        // Such a large model is not downloaded a second time just to ask.
        return others.Find(worker => history.IsSearching && (expert.Spec.Source.Kind == SourceKind.File || worker.Files == best.Files)) ?? best;
    }
}
