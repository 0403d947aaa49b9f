using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Experts;

/// <summary>The peers of a pool by their names. It is made once for each list, so that a request need not look at them all.</summary>
public sealed class PeerIndex
{
    private static readonly ConditionalWeakTable<ExpertPeer[], PeerIndex> Known = [];

    private readonly Dictionary<ExpertId, int> _places = [];
    private readonly Dictionary<ExpertId, ExpertPeer> _byReplica = [];

    private PeerIndex(ExpertPeer[] peers)
    {
        Experts = [.. peers.GroupBy(peer => peer.Id, (expert, replicas) => replicas.OrderBy(peer => peer.Replica.Name != expert).ToArray())];
        foreach (var replicas in Experts)
            _places.Add(replicas[0].Id, _places.Count);
        foreach (var peer in peers)
            _byReplica.TryAdd(peer.Replica.Name, peer);
    }

    /// <summary>The replicas of each expert, one at least, in the order of the pool. Callers must not change them.</summary>
    public IReadOnlyList<ExpertPeer[]> Experts { get; }

    public static PeerIndex Of(ImmutableArray<ExpertPeer> peers) => Known.GetValue(ImmutableCollectionsMarshal.AsArray(peers)!, static array => new(array));

    /// <summary>None if it has no replica that is ready.</summary>
    public ExpertPeer[] ReplicasOf(ExpertId expert) => _places.TryGetValue(expert, out var place) ? Experts[place] : [];

    public ExpertPeer? Find(ReplicaId replica) => _byReplica.GetValueOrDefault(replica.Name);

    /// <summary>The expert that a name means, be it the expert's own or a replica's.</summary>
    public ExpertId ExpertOf(ExpertId name) => _byReplica.GetValueOrDefault(name)?.Id ?? name;

    /// <summary>Those of <see cref="Experts"/> that these names mean.</summary>
    internal IEnumerable<ExpertPeer[]> Among(IEnumerable<ExpertId> names) =>
        names.Select(name => _places.GetValueOrDefault(ExpertOf(name), -1)).Where(place => place >= 0).Distinct().Order().Select(place => Experts[place]);
}
