using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools;

/// <summary>The further replicas that one request keeps loaded. They take only free memory, and nobody waits for them.</summary>
internal sealed class SpareHolds(ExpertDirectory experts, ReplicaLookup replicas, Residency residency, Random random)
{
    /// <summary>For each expert. Where it has more, requests take turns with them.</summary>
    private const int MaxSpares = 8;

    private readonly List<Hold> _holds = [];

    public IEnumerable<Hold> All => _holds;

    /// <param name="best">The replicas that the request waits for.</param>
    public void Take(IEnumerable<ExpertStatus> members, List<ExpertStatus> best, Demand demand, TimeSpan? keepAlive)
    {
        if (_holds.Count > 0)
            return;
        var spares =
            from member in members
            let count = experts.Now.Groups.ServingReplicasOf(member.Id).Count
            where count > 1
            from spare in replicas.Of(member.Id, random.Next(count)).Where(e => !best.Exists(held => held.Id == e.Id)).Take(MaxSpares)
            select spare;
        foreach (var spare in spares.ToList())
            if (spare.State == ExpertState.Ready)
                KeepIfGranted(residency.Hold([spare.Id], demand, keepAlive));
            else if (spare.State == ExpertState.Unloaded && keepAlive != TimeSpan.Zero && !demand.SpareOnly)
                residency.Preload(spare.Id, evicts: false);
    }

    public void Release()
    {
        _holds.ForEach(hold => hold.Dispose());
        _holds.Clear();
    }

    /// <summary>A hold that waits would later push another model out, for a replica that the request does not need.</summary>
    private void KeepIfGranted(Hold hold)
    {
        if (hold.IsGranted)
            _holds.Add(hold);
        else
            hold.Dispose();
    }
}
