using Mesh.Contracts.Experts;

namespace Mesh.Pools.Placement;

/// <summary>Which worker an expert belongs on: one where it fits, and of those the fastest. It changes nothing.</summary>
public static class WorkerChoice
{
    /// <summary>Machines of one model differ by a few megabytes.</summary>
    private const double AlikeShare = 0.9;

    /// <param name="workers">Those without <see cref="WorkerProfile.Hardware"/> take no experts now.</param>
    /// <param name="others">The other experts that take memory, or are planned to.</param>
    /// <returns>Null: any worker will do.</returns>
    public static WorkerProfile? Choose(Tenant expert, IReadOnlyList<WorkerProfile> workers, IEnumerable<Tenant> others)
    {
        var ready = workers.Where(worker => worker.Hardware is not null).ToArray();
        var willing = ready.Where(worker => expert.IsLoadedOn(worker) || !expert.RefusedBy.Contains(worker.Key)).ToArray();
        if (ready.Length == 0 || (AreAlike(workers) && (willing.Length == 0 || willing.Length == ready.Length)))
            return null;
        var able = willing.Where(worker => expert.IsLoadedOn(worker) || expert.Bytes <= worker.Memory.BudgetBytes).ToArray();
        // A worker may plan a smaller cache than the card has. If it refuses, its reason names the largest budget.
        if (able.Length == 0)
            return (willing.Length > 0 ? willing : ready).OrderByDescending(worker => worker.Memory.BudgetBytes).ThenBy(worker => worker.Key, StringComparer.Ordinal).First();
        if (able is [var only])
            return only;

        var placed = Prospect.ByMachine(others, workers);
        var largest = able.Max(worker => worker.Memory.BudgetBytes);
        var prospects = able.Select(worker => Prospect.Of(expert, worker, placed, expert.LoadedOn(worker))).OrderByDescending(p => (p.Speed, p.HasIt, p.HasRoom, p.HasWeights))
            .ThenByDescending(p => expert.Card is null && IsNear(p.Worker.Memory.BudgetBytes, largest)).ThenBy(p => p.Crowd)
            .ThenByDescending(p => (IsNear(p.Worker.Memory.BudgetBytes, largest), p.Worker.Key == expert.Worker, p.Hash)).ToList();
        if (prospects.Find(p => expert.IsLoadedOn(p.Worker)) is { } now)
            return (prospects.Find(p => IsWorthMoving(now, p)) ?? now).Worker;
        // A copy that is loaded answers at once, and is freed when the expert moves on from there.
        return (prospects.Find(p => p.HasIt) ?? prospects[0]).Worker;
    }

    /// <summary>Whether it makes no difference which of them has an expert. GPUs on several machines do, because each fills up by itself.</summary>
    public static bool AreAlike(IReadOnlyList<WorkerProfile> workers) => workers.All(worker =>
        worker.Hardware is { } own && workers[0] is { Hardware: { } other } first && own.Backend == other.Backend
        && IsNear(worker.Memory.BudgetBytes, first.Memory.BudgetBytes) && IsNear(own.Gpus.Sum(gpu => gpu.BudgetBytes), other.Gpus.Sum(gpu => gpu.BudgetBytes))
        && (own.Gpus.Count == 0 || worker.Memory.Machine == first.Memory.Machine));

    private static bool IsNear(long one, long other) => Math.Min(one, other) >= AlikeShare * Math.Max(one, other);

    /// <summary>
    /// Among equally fast workers it moves to end a second copy or to share the work, and only towards a higher hash. So it never moves back, and routers that have
    /// chosen differently end up at the same worker.
    /// </summary>
    private static bool IsWorthMoving(Prospect now, Prospect next) => next.Speed == now.Speed
        ? next.Hash > now.Hash && (next.HasIt || (next.HasRoom && !now.HasWeights && next.Crowd.CompareTo(now.Crowd) < 0))
        : next.Speed > now.Speed && (next.HasIt || next.HasRoom);
}
