using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.Routing;

/// <summary>Which experts may take part in a session, and through which replicas. An expert's name means all its replicas; a further replica's name means only that one.</summary>
public sealed class ExpertFilter
{
    private readonly HashSet<ExpertId>[] _allowed, _excluded, _barred;

    /// <param name="allowed">Null: all of them.</param>
    /// <param name="excluded">Also when they are allowed.</param>
    /// <param name="barred">
    /// Single replicas. An expert whose first replica is barred goes on with its others, but not with those on fleets: their names change with every worker.
    /// </param>
    public ExpertFilter(IEnumerable<ExpertId>? allowed, IEnumerable<ExpertId>? excluded = null, IEnumerable<ExpertId>? barred = null) =>
        (_allowed, _excluded, _barred) = (allowed is null ? [] : [[.. allowed]], SetOf(excluded), SetOf(barred));

    private ExpertFilter(ExpertFilter one, ExpertFilter other) => (_allowed, _excluded, _barred, OwnMachines, Projector, Replicas) =
        ([.. one._allowed, .. other._allowed], [.. one._excluded, .. other._excluded], [.. one._barred, .. other._barred], one.OwnMachines || other.OwnMachines,
            one.Projector ?? other.Projector, one.Replicas ?? other.Replicas);

    public static ExpertFilter All { get; } = new(null);

    /// <summary>No replica on an untrusted machine is admitted.</summary>
    public bool OwnMachines { get; init; }

    /// <summary>Only replicas with this <see cref="ProjectorCard.Id"/> are admitted; null: any.</summary>
    public string? Projector { get; init; }

    /// <summary>Only these are admitted. Unlike among the allowed names, an expert's name means just its first replica. Null: any.</summary>
    public IReadOnlySet<ReplicaId>? Replicas { get; init; }

    /// <summary>Of an expert's first replica.</summary>
    public bool Admits(ExpertId expert) => Admits(expert, expert);

    /// <summary>By their names alone, whichever machine the replica is on.</summary>
    public bool Admits(ExpertId expert, ExpertId replica)
    {
        foreach (var names in _allowed)
            if (!names.Contains(expert) && !names.Contains(replica))
                return false;
        return !IsIn(_excluded, expert) && !IsIn(_excluded, replica) && !IsIn(_barred, replica) && !(IsIn(_barred, expert) && FleetWorker.IsReplica(replica));
    }

    /// <summary>Whether it may write in the session.</summary>
    public bool Admits(ExpertPeer peer) =>
        peer.Writes && !(OwnMachines && peer.IsUntrusted) && (!peer.OnlyByName || Names(peer.Replica)) && Admits(peer.Id, peer.Replica.Name)
        && (Projector is null || Projector == peer.Card.Projector?.Id) && Replicas?.Contains(peer.Replica) != false;

    /// <summary>Whether it was asked for by its own name.</summary>
    public bool Names(ReplicaId replica) => IsIn(_allowed, replica.Name);

    /// <summary>What both admit.</summary>
    public ExpertFilter And(ExpertFilter other) => new(this, other);

    /// <summary>The first admitted replica of each expert, in the order of the pool.</summary>
    public IEnumerable<ExpertPeer> WritersOf(IExpertPool pool) => Among(PeerIndex.Of(pool.Peers)).Select(replicas => Array.Find(replicas, Admits)).OfType<ExpertPeer>();

    /// <summary>The replicas of each expert that may be admitted. Where experts are named, no others are looked at.</summary>
    internal IEnumerable<ExpertPeer[]> Among(PeerIndex peers) => _allowed.MinBy(names => names.Count) is { } fewest ? peers.Among(fewest) : peers.Experts;

    private static HashSet<ExpertId>[] SetOf(IEnumerable<ExpertId>? names) => names?.ToHashSet() is { Count: > 0 } set ? [set] : [];

    private static bool IsIn(HashSet<ExpertId>[] sets, ExpertId name)
    {
        foreach (var names in sets)
            if (names.Contains(name))
                return true;
        return false;
    }
}
