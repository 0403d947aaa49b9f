using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// What one session is answered with now, and the gate that goes with it. It follows its source between rounds, and within one only while nobody has
/// answered or is likely to; a deterministic session keeps what it began with.
/// </summary>
internal sealed class SessionRouting
{
    private readonly EnsembleTokenLoop _loop;
    private readonly GenerationRequest _request;
    private readonly IRoutingSource _source;
    private readonly List<ExpertId> _disowned = [];

    public SessionRouting(EnsembleTokenLoop loop, GenerationRequest request)
    {
        (_loop, _request, _source) = (loop, request, request.Routing ?? loop.Routing);
        Snapshot = _source.Current;
        (Options, Filter) = (Snapshot.Options.Settled, FilterOf(Snapshot));
        var peers = loop.Pool.Peers;
        Gate = NewGate(peers.FirstOrDefault(static peer => peer.Writes));
        foreach (var token in request.Prompt.Span)
            Gate.Advance(token);
    }

    public RoutingSnapshot Snapshot { get; private set; }

    public EnsembleOptions Options { get; private set; }

    public IGate Gate { get; private set; }

    /// <summary>The same object as long as it admits the same experts.</summary>
    public ExpertFilter Filter { get; private set; }

    /// <summary>Whether an expert that could answer will soon be ready.</summary>
    public bool AwaitsLoad => _source.AwaitsReplica || _loop.Pool.IsLoading(_request.Only);

    public bool Admits(ExpertPeer peer) => Filter.Admits(peer) && !_disowned.Contains(peer.Replica.Name);

    /// <summary>Whether a replica that gave this lane's votes was disowned.</summary>
    public bool HasDisowned(Lane lane) => lane.Seat.HasHadAny(_disowned);

    /// <summary>The replica takes no part in this session any more, whatever people say of it later.</summary>
    public void Disown(ExpertId replica)
    {
        if (!_disowned.Contains(replica))
            _disowned.Add(replica);
    }

    /// <summary>Null for one that reads the session's own prompt.</summary>
    public Translation? PromptOf(ExpertPeer peer) =>
        _request.OwnPrompts?.Of(peer) is { } own && (own.Ends.Count > 0 || !own.Tokens.Span.SequenceEqual(_request.Prompt.Span)) ? new(_request.Prompt.Span, own) : null;

    /// <summary>An expert joins; returns its number at the gate.</summary>
    public int Add(ExpertPeer peer) => Gate.Add(peer.Id, BeliefIn(peer));

    /// <summary>The score that an expert would begin with, in nats.</summary>
    public double ExpectedOf(ExpertPeer peer) => Gate.Expects(peer.Id) + BeliefIn(peer);

    /// <summary>By audits or by ratings, 0 to 1; see <see cref="ExpertStanding.Proven"/>.</summary>
    public float ProvenOf(ExpertPeer peer) => peer.Standing.Proven is var proven && proven < 1 ? Math.Max(proven, Snapshot.Prior?.Vouches(peer) ?? 0) : 1;

    /// <summary>What counts beside the gate's score when a round's experts are selected. A deterministic session does not look at what else is going on.</summary>
    public double PriorOf(ExpertPeer peer) => Options.Deterministic ? 0 : Sum(_loop.SelectionPriors, peer);

    /// <summary>Takes over what the source says now. Costs a comparison when nothing has changed.</summary>
    public void Follow(SessionText text, List<Lane> lanes)
    {
        if (Options.Deterministic || _source.Current is var now && ReferenceEquals(now, Snapshot))
            return;
        var old = Snapshot;
        (Snapshot, Options) = (now, now.Options.Settled);
        if (!ReferenceEquals(now.Experts, old.Experts))
            Filter = FilterOf(now);
        if (!now.HasGateOf(old))
            ReplaceGate(text, lanes);
    }

    /// <summary>A new gate hears what the old one heard: experts, text and evidence, as far as they still are. So a change that is undone leaves nothing behind.</summary>
    public void ReplaceGate(SessionText text, List<Lane> lanes)
    {
        Gate = NewGate(lanes.Count > 0 ? lanes[0].Peer : null);
        foreach (var lane in lanes)
            Add(lane.Peer);
        foreach (var token in text.Tokens)
            Gate.Advance(token);
        foreach (var lane in lanes)
            lane.Foresight.Repeat(Gate, lane.Number, text.Appended);
    }

    private ExpertFilter FilterOf(RoutingSnapshot snapshot) => _request.Only is { } only ? snapshot.Experts.And(new([only])) : snapshot.Experts;

    private double BeliefIn(ExpertPeer peer) => Sum(_loop.Priors, peer) + (Snapshot.Prior is { } own ? Sum([own], peer) : 0);

    private double Sum(ReadOnlySpan<IGatePrior> priors, ExpertPeer peer)
    {
        Span<double> sum = [0];
        foreach (var prior in priors)
            prior.Add(_request.Prompt.Span, [peer], sum);
        return double.IsFinite(sum[0]) ? sum[0] : 0;
    }

    private IGate NewGate(ExpertPeer? any) => Gates.Create(Options, Snapshot.GateModel, any?.Tokenizer, Snapshot.Question);
}
