using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Voting;

namespace Mesh.Pools.Replicas;

/// <summary>
/// The rows sorted into families by their headers. The default family is that of the first expert that writes text, in the order of the catalogue, however late it
/// is loaded. Where that expert is one of a folder, the strongest of the folder counts. Immutable.
/// </summary>
public sealed class ExpertFamilies
{
    /// <summary>Families without experts are kept, with their pools, for experts that come back. A joined machine could invent any number of them.</summary>
    private const int MaxEmpty = 16;

    private static readonly Members Nobody = new(null, [], []);

    private readonly Func<ReplicaSnapshot> _now;
    private readonly OrderedDictionary<(string Key, bool IsOnServer), ExpertFamily> _known = [];
    private readonly Dictionary<ExpertFamily, Members> _members = [];
    private readonly Dictionary<ExpertId, ExpertFamily> _byReplica = [];
    private long? _waitingSince;
    private bool _hasStandIn;

    /// <summary>Before the first header is read.</summary>
    internal ExpertFamilies(Func<ReplicaSnapshot> now) => (_now, All) = (now, [new("", now)]);

    /// <param name="rows">In the order of the catalogue.</param>
    /// <param name="grace">How long an earlier expert whose header is not read keeps a later one from standing in for it.</param>
    internal ExpertFamilies(IEnumerable<Replica> rows, WantedReplicas wanted, ReplicaGroups groups, ExpertFamilies before, TimeSpan grace, TimeProvider time)
    {
        (_now, _known, _waitingSince, _hasStandIn) = (before._now, new(before._known), before._waitingSince, before._hasStandIn);
        FirstListed = before.FirstListed;
        var given = wanted.Tokenizer is { } tokenizer ? FamilyOf(tokenizer) : null;
        var usable = rows.Where(row => row is { State: not ReplicaState.Refused, IsServer: false }).ToList();
        foreach (var row in usable.Where(row => row.HasTokenizer))
            _byReplica[row.Id.Name] = row.IsOnServer ? FamilyOnServers(groups.ExpertOf(row.Id.Name)) : FamilyOf(row.Card!);
        var members = usable.Where(row => Of(row.Id.Name) is not null).ToLookup(row => Of(row.Id.Name)!);
        // An expert whose first replica is refused lives on in its others.
        foreach (var (replica, family) in _byReplica.Where(known => !_byReplica.ContainsKey(groups.ExpertOf(known.Key))).ToArray())
            _byReplica.TryAdd(groups.ExpertOf(replica), family);
        usable.RemoveAll(row => wanted.Variants.Contains(row.Expert));
        var successors = BundledStandby.SuccessorsIn(usable, wanted, Of);
        if (successors.Count > 0)
            Unlisted = [.. wanted.Bundled.SelectMany(groups.ReplicasOf)];
        // Nobody chose the order of pulls, so they count as one folder.
        var (eligible, folders) = successors.Count == 0 ? (usable.FindAll(row => !wanted.OnTrial.Contains(row.Expert)), wanted.Folders)
            : (successors, [successors.ConvertAll(row => row.Id.Name)]);
        var first = given ?? (wanted.IsComplete ? Elect(eligible, folders, grace, time) : null) ?? before.All[0];
        foreach (var empty in _known.Values.Where(family => family != first && !members.Contains(family)).SkipLast(MaxEmpty).ToArray())
            _known.Remove((empty.Key, empty.IsOnServer));
        foreach (var family in _known.Values)
        {
            var leader = family == given ? new() { Id = ExpertId.Parse("mesh"), State = ExpertState.Ready, Model = wanted.Tokenizer } : LeaderOf(members[family]);
            _members[family] = Gather(members[family].Where(row => !wanted.Offline.Contains(row.Id.Name)), leader, groups, before.MembersOf(family));
        }
        All = [first, .. members.Select(group => group.Key).Where(family => family != first)];
        HashSet<ExpertId> online = [.. _members.GetValueOrDefault(first, Nobody).Online.Select(replica => groups.ExpertOf(replica.Name))];
        Candidates = [.. CandidatesOf(rows, wanted, groups).Where(one => !wanted.Variants.Contains(one.Id))];
        Lineup = new(new(Candidates.Where(one => !wanted.OnTrial.Contains(one.Id)), wanted.Voters), online.Contains, () => new());
    }

    /// <summary>At least one; the first is the default one.</summary>
    public IReadOnlyList<ExpertFamily> All { get; }

    /// <summary>By the catalogue and people's choice alone. It is loaded at the start; a request adds what was learned, and who is away.</summary>
    internal Lineup Lineup { get; } = new(new([], []), _ => false, () => new());

    /// <summary>Those of <see cref="Lineup"/> and those on trial, in the order of the catalogue.</summary>
    internal IReadOnlyList<Candidate> Candidates { get; } = [];

    /// <summary>The leader of <see cref="Lineup"/>.</summary>
    public ExpertId? FirstLoaded => Lineup.Leader?.Id;

    /// <summary>The replicas of the bundled models, once the user has a model. They answer only under their own names.</summary>
    internal ImmutableHashSet<ExpertId> Unlisted { get; } = [];

    /// <summary>The first expert that writes text. Null until it is known, and where a setting names the default family.</summary>
    internal ExpertId? FirstListed { get; private set; }

    /// <summary>A later expert may stand in for the first when time has passed, even if no row changes.</summary>
    internal bool IsWaiting => _waitingSince is not null && !_hasStandIn;

    /// <summary>Null until the replica's header is read.</summary>
    public ExpertFamily? Of(ExpertId replica) => _byReplica.GetValueOrDefault(replica);

    internal Members MembersOf(ExpertFamily family) => _members.GetValueOrDefault(family, Nobody);

    private static ExpertStatus? LeaderOf(IEnumerable<Replica> members) =>
        members.OrderBy(row => row.Card!.EmbeddingsOnly).FirstOrDefault() is { } leader ? leader.Status with { Model = leader.Card } : null;

    private static Members Gather(IEnumerable<Replica> online, ExpertStatus? leader, ReplicaGroups groups, Members before)
    {
        leader ??= before.Leader;
        ImmutableArray<ExpertPeer> peers = [.. online.Select(groups.PeerOf).OfType<ExpertPeer>()];
        foreach (var peer in peers.Where(peer => peer.Writes))
            peer.Tokenizer = leader?.Model!.TokenizerFingerprint ?? peer.Tokenizer;
        return new(leader, peers.AsSpan().SequenceEqual(before.Peers.AsSpan()) ? before.Peers : peers, [.. online.Select(row => row.Id)]);
    }

    /// <summary>A refused expert stays a candidate, so that answers can say that it is missing. One that has never fitted is not missed.</summary>
    private IEnumerable<Candidate> CandidatesOf(IEnumerable<Replica> rows, WantedReplicas wanted, ReplicaGroups groups) => rows
        .Where(row => row.Card is { EmbeddingsOnly: false } card && !groups.IsOnlyByName(row.Id.Name) && (Of(row.Id.Name) == All[0]
            || (card.Family == All[0].Key && row.State == ReplicaState.Refused && (row.WasReady || row.Observed is { IsTooLarge: false, MissingBytes: 0 }))))
        .GroupBy(row => groups.ExpertOf(row.Id.Name), (expert, replicas) => (Expert: expert, Row: replicas.MinBy(row => row.Id.Name != expert)!))
        .Select(one => new Candidate(one.Expert, one.Row.Card!)
        {
            IsUntrusted = one.Row.IsUntrusted,
            HasAdapters = one.Row.Spec.Adapters.Count > 0,
            HasExamples = (wanted.Examples.GetValueOrDefault(one.Expert) ?? one.Row.Examples) is { Count: > 0 },
        });

    private ExpertFamily FamilyOf(ModelCard card)
    {
        // A joined machine can send null for any field.
        var key = card.Family ?? card.TokenizerFingerprint ?? "";
        return FamilyOf(key, isOnServer: false);
    }

    /// <summary>Its tokens cannot be mixed, so each such expert is a family of its own.</summary>
    private ExpertFamily FamilyOnServers(ExpertId expert) => FamilyOf(ValueHash.Of(ModelSource.ServerPrefix + expert), isOnServer: true);

    private ExpertFamily FamilyOf(string key, bool isOnServer) =>
        _known.GetValueOrDefault((key, isOnServer)) ?? (_known[(key, isOnServer)] = new(key, _now) { IsOnServer = isOnServer });

    /// <returns>Null: the default family stays as it is.</returns>
    private ExpertFamily? Elect(List<Replica> usable, IReadOnlyList<IReadOnlyList<ExpertId>> folders, TimeSpan grace, TimeProvider time)
    {
        // Only a model that the mesh runs itself can read questions for the gate, so a server's model leads only where there is none.
        var hasOwn = usable.Exists(row => row is { IsJoined: false, IsOnServer: false, Card: null or { EmbeddingsOnly: false } });
        usable = usable.FindAll(row => !row.IsOnServer || (!hasOwn && row is not { Card: null, State: ReplicaState.Away }));
        var at = usable.FindIndex(Writes);
        if (at < 0)
            return null;
        // A model that comes into the folder later does not change the family of a running mesh.
        var folder = folders.FirstOrDefault(names => names.Contains(usable[at].Id.Name))?.ToHashSet() ?? [];
        var rivals = usable[(at + 1)..].FindAll(row => row.IsAwaited && folder.Contains(row.Id.Name));
        var unread = usable[..at].Concat(rivals).Where(row => !row.IsJoined && Of(row.Id.Name) is null).ToList();
        if (unread.Count == 0)
            (_waitingSince, _hasStandIn) = (null, false);
        // A download ends, but a hub that cannot be reached may stay so. A joined machine never stands in.
        else if (!_hasStandIn && (usable[at].IsJoined || time.GetElapsedTime(_waitingSince ??= time.GetTimestamp()) < grace || unread.Exists(row => row.Observed.IsDownloading)))
            return null;
        else
            _hasStandIn = true;
        FirstListed = usable[at].Id.Name;
        // A split model fits only while other machines are there.
        return Of(rivals.Where(Writes).Prepend(usable[at]).MaxBy(row => (!row.Card!.IsSplit, Candidate.StrengthOf(row.Card)))!.Id.Name);

        bool Writes(Replica row) => row.Card is { EmbeddingsOnly: false } && Of(row.Id.Name) is not null;
    }

    /// <param name="Peers">The same array until its replicas change.</param>
    /// <param name="Online">The replicas that people have not taken offline, whatever their state.</param>
    internal sealed record Members(ExpertStatus? Leader, ImmutableArray<ExpertPeer> Peers, ImmutableArray<ReplicaId> Online);
}
