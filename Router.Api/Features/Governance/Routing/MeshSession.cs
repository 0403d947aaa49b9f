using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Gating.Priors;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Governance.Phases;
using Mesh.Serving.Requests;
using Router.Api.Features.Governance.Canary;
using Router.Api.Features.Learning.Answers;

namespace Router.Api.Features.Governance.Routing;

/// <summary>
/// One session: which side of a canary it is on, from its beginning to its end, and what it is answered with, which follows the configuration. Safe for
/// concurrent use: the answers of one request share it.
/// </summary>
internal sealed class MeshSession(
    Arm arm, CanarySession? meter, RoutingSource routing, IExpertPool pool, ExpertStandings standings, ExpertId? only, EnsembleOverrides? overrides) : IRoutingSource, IGenerationObserver
{
    private readonly ExpertFilter _wanted = new(only is { } one ? [one] : overrides?.Experts);
    private Held? _held;
    private PriorSum? _both;
    private QuestionScores? _question;

    /// <summary>Whether experts stand better or worse by it afterwards.</summary>
    public bool IsObserved { get; init; } = true;

    /// <summary>What feedback says for it; null where it takes no part in learning.</summary>
    public Guidance? Guidance { get; private set; }

    public SessionSnapshot Current
    {
        get
        {
            var (mesh, peers) = (routing.Current, pool.Peers);
            return Volatile.Read(ref _held) is { } held && ReferenceEquals(held.Mesh, mesh) && held.Peers == peers ? held.Snapshot : Renew(mesh, peers);
        }
    }

    RoutingSnapshot IRoutingSource.Current => Current;

    /// <summary>The experts that could answer now.</summary>
    public IEnumerable<ExpertPeer> Peers => Embedders.Where(p => p.Writes);

    /// <summary>The experts that could embed a text now.</summary>
    public IEnumerable<ExpertPeer> Embedders => pool.Peers.Where(p => Current.Experts.Admits(p.Id));

    /// <summary>Once, before the first token.</summary>
    public void Follow(Guidance guidance)
    {
        Guidance = guidance;
        if (guidance.IsNeutral)
            return;
        _both = new(standings, guidance);
        Renew(routing.Current, pool.Peers);
    }

    /// <summary>Once, before the guidance. It holds also under another gate that reads questions: a running answer keeps its expert.</summary>
    public void Follow(QuestionScores question)
    {
        _question = question;
        Renew(routing.Current, pool.Peers);
    }

    public bool WantsPromptScores => meter is not null;

    public void OnPrompt(double sum, int tokens) => meter?.OnPrompt(sum, tokens);

    public void OnRound(TimeSpan elapsed, int tokens) => meter?.OnRound(elapsed, tokens);

    /// <summary>Of no matter to a session.</summary>
    public void OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens)
    {
    }

    public void OnExpert(ExpertId expert, double sum, int tokens)
    {
        if (IsObserved)
            standings.Record(expert, sum, tokens);
    }

    /// <summary>It has ended by itself, or with an error of the mesh's; one that its reader left tells nothing.</summary>
    /// <param name="own">Mean log-probability of the tokens that were chosen, where there are any.</param>
    public void End(bool failed, double? own) => meter?.End(failed, own);

    private SessionSnapshot Renew(MeshRouting mesh, ImmutableArray<ExpertPeer> peers)
    {
        var side = mesh.Of(arm);
        var phase = PhaseTable.Of(side.Phase, mesh.Thresholds, peers.Count(p => p.Writes && side.Experts.Admits(p.Id)));
        var experts = side.Experts.And(_wanted);
        if (phase.Effective == 0 && Alone(peers.Where(p => p.Writes && experts.Admits(p.Id))) is { } best)
            experts = experts.And(new([best]));
        var options = phase.Effective switch
        {
            1 => side.Options with { Gate = GateKind.Uniform },
            2 or 3 => side.Options with { Gate = GateKind.Learned },
            _ => side.Options,
        };
        var gate = overrides?.Gate ?? routing.GateFor(side, peers.FirstOrDefault(p => p.Writes)?.Tokenizer);
        var snapshot = new SessionSnapshot(overrides?.Over(options) ?? options, gate, mesh.Version, arm, phase, side.Learning)
        {
            Experts = experts,
            Question = gate?.Question is null ? null : _question,
            Prior = PriorOf(phase.Effective, isGuided: _both is not null && Guidance!.Settings == side.Learning && phase.Effective != 1),
        };
        Volatile.Write(ref _held, new(mesh, peers, snapshot));
        return snapshot;
    }

    private IGatePrior? PriorOf(int? phase, bool isGuided) => phase == 3 ? isGuided ? _both : standings : isGuided ? Guidance : null;

    /// <summary>A session that has one expert keeps it while it is there.</summary>
    private ExpertId? Alone(IEnumerable<ExpertPeer> able)
    {
        var peers = able.ToList();
        return _held?.Snapshot is { Phase.Effective: 0 } held && peers.Find(p => held.Experts.Admits(p.Id)) is { } known ? known.Id : standings.Best(peers)?.Id;
    }

    private sealed record Held(MeshRouting Mesh, ImmutableArray<ExpertPeer> Peers, SessionSnapshot Snapshot);
}
