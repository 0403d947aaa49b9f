using System.Collections.Immutable;
using Mesh.Contracts.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>Which workers have said that they would split a replica's model. Immutable.</summary>
internal sealed record SplitHistory
{
    /// <summary>About what a worker needs to hold it whole. 0: the last worker that told does hold it.</summary>
    public long WholeBytes { get; private init; }

    /// <summary>A machine has changed, and its worker still cannot split it. Each other worker is asked once, since the machines may reach only that one.</summary>
    public bool IsSearching { get; private init; }

    private ImmutableList<Offer> Offers { get; init; } = [];

    /// <summary>Those of the workers that would split it, the one that misses least first. Among equals, the one that was asked first.</summary>
    public IEnumerable<WorkerProfile> Among(IEnumerable<WorkerProfile> workers) =>
        Offers.OrderBy(offer => offer.MissingBytes).Join(workers, offer => (offer.Worker, offer.Started), worker => (worker.Key, worker.Started), (_, worker) => worker);

    /// <param name="known">The last card of any worker.</param>
    public SplitHistory AfterReport(ExpertStatus report, WorkerProfile worker, ModelCard? known)
    {
        var offer = new Offer(worker.Key, worker.Started, report.MissingBytes);
        return report switch
        {
            { MissingBytes: > 0 } => this with
            {
                Offers = Offers.FindIndex(IsSame) is >= 0 and var at ? Offers.SetItem(at, offer) : [.. Offers.TakeLast(WorkerActorContract.MaxWorkers), offer],
                WholeBytes = known is null ? worker.Memory.BudgetBytes + report.MissingBytes : Math.Max(known.WholeBytes, known.MemoryBytes),
            },
            { Model: { IsSplit: true } card } => new() { Offers = [offer, .. Offers.RemoveAll(IsSame).Take(WorkerActorContract.MaxWorkers)], WholeBytes = card.WholeBytes },
            { Model: not null } => new() { Offers = Offers.RemoveAll(IsSame) },
            _ => this,
        };

        bool IsSame(Offer other) => other.Worker == worker.Key;
    }

    /// <param name="current">The key of the only worker whose word is fresh.</param>
    public SplitHistory Search(string? current) => this with { IsSearching = true, Offers = Offers.RemoveAll(offer => offer.Worker != current) };

    private sealed record Offer(string Worker, DateTimeOffset Started, long MissingBytes);
}
