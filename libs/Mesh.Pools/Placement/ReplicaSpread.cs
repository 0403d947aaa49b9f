using Mesh.Contracts.Experts;

namespace Mesh.Pools.Placement;

/// <summary>
/// Gives each replica of an expert a worker of its own. Routers agree without talking to each other: a replica stays on the worker that says it has it, and the
/// others take the free workers by speed, room and a hash. It changes nothing.
/// </summary>
public static class ReplicaSpread
{
    /// <param name="replicas">All of one expert, the first one first.</param>
    /// <param name="workers">Those without <see cref="WorkerProfile.Hardware"/> take no experts now.</param>
    /// <param name="others">The other experts that take memory, or are planned to.</param>
    /// <returns>The worker of each replica; null where none is left for it.</returns>
    public static WorkerProfile?[] Choose(IReadOnlyList<Tenant> replicas, IReadOnlyList<WorkerProfile> workers, IEnumerable<Tenant> others)
    {
        var (expert, placed) = (replicas.FirstOrDefault(r => r.Card is not null) ?? replicas[0], Prospect.ByMachine(others, workers));
        var free = workers.Where(worker => worker.Hardware is not null)
            .Select(worker => Prospect.Of(expert, worker, placed, replicas.Select(r => r.LoadedOn(worker)).FirstOrDefault(loaded => loaded is not null)))
            .OrderByDescending(p => (p.Speed, p.Hash)).ToList();
        var chosen = new Prospect?[replicas.Count];
        for (var i = 0; i < chosen.Length; i++)
            chosen[i] = Take(free.Find(p => IsWilling(replicas[i], p) && replicas[i].LoadedOn(p.Worker) is not null));
        free = [.. free.OrderByDescending(p => (Fits(p), p.Speed, p.HasRoom))];
        for (var i = 0; i < chosen.Length; i++)
            chosen[i] ??= Take(free.Find(p => IsWilling(replicas[i], p)));
        // The slowest move to faster workers that have come since.
        foreach (var (i, now) in chosen.Index().Where(seat => seat.Item is not null).OrderBy(seat => seat.Item!.Speed).ToArray())
            chosen[i] = Take(free.Find(p => IsWilling(replicas[i], p) && p.HasRoom && p.Speed > now!.Speed)) ?? now;
        return Array.ConvertAll(chosen, p => p?.Worker);

        bool Fits(Prospect prospect) => expert.Bytes <= prospect.Worker.Memory.BudgetBytes;

        Prospect? Take(Prospect? prospect)
        {
            free.RemoveAll(p => ReferenceEquals(p, prospect));
            return prospect;
        }
    }

    private static bool IsWilling(Tenant replica, Prospect prospect) => replica.IsLoadedOn(prospect.Worker) || !replica.RefusedBy.Contains(prospect.Worker.Key);
}
