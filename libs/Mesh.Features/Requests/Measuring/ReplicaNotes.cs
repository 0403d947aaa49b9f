using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Ensemble.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Metering;

namespace Mesh.Features.Requests.Measuring;

/// <summary>The replicas of one request, as they were while it held them. For one thread.</summary>
public sealed class ReplicaNotes(ExpertDirectory experts, Residency residency)
{
    private const int MaxReplicas = 16;

    private readonly Dictionary<ExpertId, Note> _notes = [];

    public bool WasCold => _notes.Values.Any(note => note.Load is not null);

    /// <summary>Nothing is wrong with them: they would have answered after a longer wait.</summary>
    public bool AreSound => _notes.Count == 0 ? experts.IsLoading(null)
        : _notes.Keys.All(id => experts.Find(id) is { State: not (ExpertState.Refused or ExpertState.Unreachable) });

    public void OnNeeded(ExpertId replica, LoadCause? load) => Of(replica).Load ??= load;

    public void OnAsked(ExpertPeer peer)
    {
        var note = Of(peer.Replica.Name);
        if (note.Peer is null)
            note.Processor = experts.Find(peer.Replica.Name)?.Processor;
        (note.Peer, note.LoadNumber) = (peer, residency.LoadOf(peer.Replica.Name).Number);
    }

    /// <summary>For a request that has found no replica: it has needed any of these experts'.</summary>
    public void OnNoneFound(IEnumerable<ExpertId> wanted)
    {
        if (_notes.Values.All(note => note.Peer is null))
            foreach (var replica in wanted.SelectMany(experts.ReplicasOf).Where(id => experts.Find(id) is { IsHost: false }).Take(MaxReplicas))
                Of(replica);
    }

    public (string Machine, string? HostName) PlaceOf(ExpertPeer peer) => PlaceOf(peer.Replica.Name, Of(peer.Replica.Name));

    public bool IsAway(ExpertPeer peer) => peer.Load.IsSilent || IsAway(peer.Replica.Name);

    public bool IsResting(ExpertId replica) => experts.Find(replica) is { Rest: not null };

    /// <summary>Those that are away, and that no choice has noticed, each with the time for which it was silent since the timestamp.</summary>
    public IEnumerable<(Absence Absence, TimeSpan Silent)> Missed(IEnumerable<Gap> noticed, long since, TimeProvider time) =>
        from one in _notes.ExceptBy(noticed.Select(gap => gap.Peer.Replica.Name), one => one.Key)
        where one.Value.Peer is { } peer ? IsAway(peer) : IsAway(one.Key)
        let silence = one.Value.Peer?.Load.LastSilence
        let place = PlaceOf(one.Key, one.Value)
        select (new Absence(place.Machine) { HostName = place.HostName, Planned = IsResting(one.Key) },
            silence?.Until > since ? time.GetElapsedTime(Math.Max(since, silence.Since), silence.Until) : default);

    /// <summary>The status of an unloaded replica no longer says where its cache was.</summary>
    public void Refresh()
    {
        foreach (var (id, note) in _notes)
            if (experts.Find(id) is { } status && (status.State == ExpertState.Ready || note.Status is null))
                note.Status = status;
    }

    public PromptReader ReaderOf(ExpertPeer peer) =>
        new(peer.Id, peer.Replica.Name, Of(peer.Replica.Name).LoadNumber, peer.Card.IsRecurrent);

    /// <summary>Where nobody was asked, all that the request has waited for.</summary>
    public ReplicaWork[] Describe(IEnumerable<ChoiceTally> choices)
    {
        Refresh();
        var tokens = choices.SelectMany(choice => choice.Replicas).ToLookup(one => one.Key.Replica.Name, one => one.Value);
        var (wasMixed, wasAsked) = (tokens.Any(all => all.Any(one => one.WasMixed)), _notes.Values.Any(note => note.Peer is not null));
        return
        [
            .. _notes.Where(one => !wasAsked || one.Value is not { Peer: null, Load: null })
                .Select(one => (Id: one.Key, Note: one.Value, Asked: tokens[one.Key].Sum(counts => counts.Asked)))
                .OrderByDescending(one => (one.Asked, one.Note.Load is not null)).Take(MaxReplicas)
                .Select(one => Describe(one.Id, one.Note) with
                {
                    Tokens = one.Asked,
                    AgreedTokens = wasMixed ? Math.Max(0, one.Asked - tokens[one.Id].Sum(counts => counts.Disagreed)) : null,
                }),
        ];
    }

    /// <summary>A gateway says "loading", without the card that it had, while it waits for a machine's sign of life.</summary>
    private bool IsAway(ExpertId replica) => experts.Find(replica) is { IsAway: true } or { State: ExpertState.Unreachable }
        || experts.Now.Find(new(replica)) is { IsJoined: true, Card: not null, Status: { State: ExpertState.Loading, Model: null, Download: null } };

    private (string Machine, string? HostName) PlaceOf(ExpertId id, Note note)
    {
        var source = experts.SpecOf(id)?.Source;
        var server = source is { Kind: SourceKind.Server, ModelPath: var path }
            ? ServerAddress.OrNull(path)?.Url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped)
            : null;
        var machine = source?.Machine ?? server?.TrimEnd('/') ?? note.Peer?.Host ?? note.Status?.Worker ?? "";
        return (machine, source is { RunsOnWorker: true } ? experts.Workers.FirstOrDefault(one => one.Name == machine)?.HostName : null);
    }

    /// <summary>To a worker, the other workers of its computer are other programs. So its measure counts only while they rest.</summary>
    private double? OthersShareOf(Note note) => note is { Peer: not null, Status: { } status } && status.Processor?.OthersSince(note.Processor) is { } share
        && !experts.ListOwn().Any(other => other.ActiveSessions > 0 && other.Worker != status.Worker && other.Memory?.Machine == status.Memory?.Machine)
            ? share
            : null;

    private ReplicaWork Describe(ExpertId id, Note note)
    {
        var ((machine, hostName), status) = (PlaceOf(id, note), note.Status is { State: ExpertState.Ready } ready ? ready : null);
        var chain = status?.Chain ?? note.Peer?.Chain;
        var offload = chain?.Offload ?? (note.Peer?.Card ?? status?.Model)?.Offload;
        // Only a model that should have been on a GPU has a reason why it is not.
        var wantsGpu = offload is { GpuLayers: > 0 } or { Reason: not null }
            || chain?.Stages.Any(stage => stage.Offload?.Reason is not null) == true;
        return new((note.Peer?.Id ?? experts.ExpertOf(id)).Value, id.Value, machine)
        {
            HostName = hostName,
            OthersShare = OthersShareOf(note),
            Load = note.Load?.Reason,
            EvictedBy = note.Load?.EvictedBy?.Value,
            Gpu = wantsGpu && offload is not null
                ? new(offload.GpuLayers - offload.CpuExpertLayers, offload.Layers, status is { CacheInRam: true })
                : null,
            Stages = chain?.Stages.Select(stage =>
                new StageTime(stage.Host, Math.Round(stage.ComputeMilliseconds, 3), Math.Round(stage.LinkMilliseconds, 3))).ToArray(),
        };
    }

    private Note Of(ExpertId replica) => _notes.TryGetValue(replica, out var note) ? note : _notes[replica] = new();

    private sealed class Note
    {
        public ExpertPeer? Peer;
        public ExpertStatus? Status;
        public LoadCause? Load;
        public long LoadNumber;

        /// <summary>When it was first asked.</summary>
        public ProcessorUse? Processor;
    }
}
