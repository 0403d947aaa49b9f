using Mesh.Contracts.Experts;

namespace Router.Api.Tests.Fleets;

/// <summary>Makes the scripted experts of a router those of a fleet.</summary>
internal static class ScriptedFleet
{
    public static readonly FleetWorker First = new("gpu", "0000000a"), Second = new("gpu", "0000000b");

    /// <summary>Call it before the router starts.</summary>
    public static ScriptedWorkers Parked(this ScriptedWorkers experts)
    {
        foreach (var replica in experts.Replicas)
            replica.Change(status => status with { State = ExpertState.Unloaded, IsParked = true, Reason = "It runs on the workers of a fleet." });
        return experts;
    }

    /// <summary>From now on the fleet has only these workers. A new one has loaded nothing.</summary>
    public static async Task ScaleAsync(this RouterHost router, params FleetWorker[] workers)
    {
        var known = router.Experts.Replicas.ToList();
        foreach (var parked in known.Where(replica => replica.Status.IsParked))
            foreach (var worker in workers.Where(worker => known.TrueForAll(replica => replica.Id != worker.ReplicaOf(parked.Id))))
            {
                var copy = new ScriptedReplica(worker.ReplicaOf(parked.Id), parked.Card) { IsUnloaded = true, Digest = parked.Digest };
                copy.Change(status => status with { Worker = worker.Name });
                router.Experts.Add(copy);
            }
        await router.Directory.SetFleetWorkersAsync(workers, default);
        await router.Directory.UntilAsync(() => router.Directory.Now.All.All(row => row.Card is not null), "the workers have read the headers");
    }
}
