using Mesh.Contracts.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;

namespace Mesh.Pools;

/// <summary>Which replicas could answer for a name, by their states and by what people have decided.</summary>
/// <param name="ownMachines">Those on untrusted machines are left out.</param>
/// <param name="projector">Those without this <see cref="ProjectorCard.Id"/> are left out; null: none are.</param>
internal sealed class ReplicaLookup(ExpertDirectory experts, IPoolSource pools, IPoolRules rules, bool ownMachines, string? projector = null)
{
    /// <summary>From the worst to the best. Coming and Closed are only for a fleet's replicas, of which none is an expert's first.</summary>
    private enum Readiness { None, Loadable, Coming, Closed, Ready }

    public bool OwnMachines => ownMachines;

    public string? Projector => projector;

    public ModelPool PoolOf(ExpertId expert) => pools.Of(expert) ?? pools.All[0];

    /// <summary>Those that may, whatever their state. Also those that are only being tried.</summary>
    /// <param name="from">Where in the list of replicas it begins, 0 or more.</param>
    public IEnumerable<ExpertStatus> Of(ExpertId name, int from = 0)
    {
        var all = experts.Now.Groups.ServingReplicasOf(name);
        var onlyVoted = CanVotedAnswer(name);
        for (var i = 0; i < all.Count; i++)
            if (Allowed(all[(from + i) % all.Count]) is { } status && (!onlyVoted || IsOnVotedMachine(status.Id)) && !GivesWay(status, all) && !IsPassedOver(status, all))
                yield return status;
    }

    /// <summary>Those that get no new request for the name, because a vote names other machines and one of these can answer.</summary>
    public IEnumerable<ExpertId> Relieved(ExpertId name) =>
        CanVotedAnswer(name) ? experts.Now.Groups.ServingReplicasOf(name).Where(replica => !IsOnVotedMachine(replica)) : [];

    /// <summary>Whether one of them can answer only when a fleet has a worker.</summary>
    public bool IsAnyParked(IReadOnlyList<ExpertStatus> members)
    {
        for (var i = 0; i < members.Count; i++)
            if (Best(members[i].Id) is { IsParked: true, State: ExpertState.Unloaded })
                return true;
        return false;
    }

    /// <summary>The one that answers soonest: one that is ready, else one that can be loaded, else any that may. Null: none may.</summary>
    public ExpertStatus? Best(ExpertId name)
    {
        (ExpertStatus? Replica, Readiness Rank) best = (null, Readiness.None);
        foreach (var replica in Of(name))
            if (ReadinessOf(replica) is var rank && rank == Readiness.Ready)
                return replica;
            else if (best.Replica is null || rank > best.Rank)
                best = (replica, rank);
        return best.Replica;
    }

    /// <summary>The expert in the state of its best replica, with its own card. Null: no replica may answer.</summary>
    public ExpertStatus? Member(ExpertId name) => Best(name) switch
    {
        { } other when other.Id != name => other with { Id = name, Model = experts.Find(name) is { IsParked: false, Model: { IsSplit: false } own } ? own : other.Model },
        var first => first,
    };

    /// <summary>Whether a replica answers when the name is asked for, at once or after a load.</summary>
    public bool CanAnswer(ExpertId name) => Best(name) is { } best && IsAvailable(best) && rules.Admits(PoolOf(best.Id), best.Id);

    /// <summary>How much longer a request waits for a worker to take the expert over: as long as an answer that was running when its worker died.</summary>
    /// <returns>Null: a replica can answer, none has lost its worker, or that time is up.</returns>
    public TimeSpan? GraceLeft(ExpertId name) => CanAnswer(name) ? null : Of(name).Where(replica => rules.Admits(PoolOf(replica.Id), replica.Id))
        .Select(replica => rules.RoutingOf(PoolOf(replica.Id), ExpertFilter.All).Current.Options.NoExpertGrace - experts.TimeWithoutWorker(replica.Id))
        .Where(left => left > TimeSpan.Zero).Max();

    /// <summary>As <see cref="CanAnswer"/>, and also true while it has <see cref="GraceLeft"/>.</summary>
    public bool IsWorthWaitingFor(ExpertId name)
    {
        // A worker that dies or comes back between the two questions would get a no to both.
        for (ReplicaGroups? seen = null; seen != experts.Now.Groups;)
        {
            seen = experts.Now.Groups;
            if (CanAnswer(name) || GraceLeft(name) is not null)
                return true;
        }
        return false;
    }

    /// <summary>Whether it answers at once or after a load.</summary>
    public bool IsAvailable(ExpertStatus replica) =>
        replica.State == ExpertState.Ready
        || (replica is { State: ExpertState.Unloaded, IsHost: false } && experts.Now.Find(new(replica.Id)) is not { Obstacle: Obstacle.NoWorker, IsParked: false })
        || experts.IsLoading(replica.Id);

    private Readiness ReadinessOf(ExpertStatus replica) => (replica.State, experts.Now.Find(new(replica.Id))) switch
    {
        (ExpertState.Ready, { FleetWorker: not null, IsClosed: true }) => Readiness.Closed,
        (ExpertState.Ready, _) => Readiness.Ready,
        (ExpertState.Loading, { FleetWorker: not null, Obstacle: Obstacle.None }) => Readiness.Coming,
        _ => IsAvailable(replica) ? Readiness.Loadable : Readiness.None,
    };

    private ExpertStatus? Allowed(ExpertId replica) => !(ownMachines && experts.IsUntrusted(replica))
        && !experts.IsOffline(replica) && rules.MayAnswer(PoolOf(replica), replica) && experts.Find(replica) is { } status
        && (projector is null || projector == status.Model?.Projector?.Id) ? status : null;

    /// <summary>A parked replica stands for its expert only while no other can answer, and no fleet has said why it cannot.</summary>
    private bool IsPassedOver(ExpertStatus replica, IReadOnlyList<ExpertId> all) => replica.IsParked
        ? all.Any(other => experts.Now.Find(new(other)) is { IsParked: false, IsUnsettled: false } row && Allowed(other) is { } status
            && (row.FleetWorker is not null || IsAvailable(status)))
        : experts.Now.Find(new(replica.Id)) is { IsUnsettled: true };

    private bool IsOnVotedMachine(ExpertId replica) => experts.Now.Find(new(replica)) is { IsOnVotedMachine: true };

    private bool CanVotedAnswer(ExpertId name) => experts.Now.Wanted.Tunings.GetValueOrDefault(name)?.Machines is not null
        && experts.Now.Groups.ServingReplicasOf(name).Where(IsOnVotedMachine).Select(Allowed)
            .Any(status => status is { State: not ExpertState.Unreachable } && IsAvailable(status) && rules.Admits(PoolOf(status.Id), status.Id));

    /// <summary>A split replica gets no new requests while a trusted one can answer with the whole model.</summary>
    private bool GivesWay(ExpertStatus replica, IReadOnlyList<ExpertId> all) => experts.Now.Find(new(replica.Id)) is { WholeCopy: WholeCopy.Available }
        && all.Any(other => other != replica.Id && !experts.IsUntrusted(other) && CanAnswer(other));
}
