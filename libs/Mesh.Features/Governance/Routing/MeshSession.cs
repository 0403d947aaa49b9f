using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Features.Governance.Canary;
using Mesh.Pools;
using Mesh.Serving.Answers;

namespace Mesh.Features.Governance.Routing;

/// <summary>
/// One session: which side of a canary it is on, from its beginning to its end, and what it is answered with, which follows the configuration. Safe for
/// concurrent use: the answers of one request share it.
/// </summary>
/// <param name="lease">Null: <paramref name="wanted"/> holds to the end, whoever comes or goes.</param>
public sealed class MeshSession(Arm arm, CanarySession? meter, MeshSessions pool, ExpertFilter wanted, ModelLease? lease = null)
    : IRoutingSource, IAnswerObserver, IChoiceObserver
{
    private Held? _held;

    public SessionSnapshot Current
    {
        get
        {
            var (mesh, peers) = (pool.Routing.Current, pool.Experts.Peers);
            return Volatile.Read(ref _held) is { } held && ReferenceEquals(held.Mesh, mesh) && held.Peers == peers
                && (held.Awaited is null || held.Awaited == lease!.Follow(mesh.Of(arm).Experts)) ? held.Snapshot : Renew(mesh, peers);
        }
    }

    RoutingSnapshot IRoutingSource.Current => Current;

    public bool AwaitsReplica => lease is { AwaitsReplica: true };

    /// <summary>It counts for the candidate of a canary.</summary>
    public bool TriesCandidate => arm == Arm.Candidate && meter is not null;

    public IChoiceObserver Observe(Completion completion, CompletionChoice choice) => this;

    public bool WantsPromptScores => meter is not null;

    public void OnPrompt(double sum, int tokens) => meter?.OnPrompt(sum, tokens);

    public void OnRound(TimeSpan elapsed, int tokens) => meter?.OnRound(elapsed, tokens);

    public void OnExpert(ExpertId expert, double sum, int tokens) => pool.Standings.Record(expert, sum, tokens);

    public void OnEnd(Completion completion, Ending ending, TimeSpan held)
    {
        if (ending != Ending.Abandoned)
            meter?.End(ending == Ending.Failed, ending == Ending.Failed ? null : completion.MeanLogProbability);
    }

    private SessionSnapshot Renew(MeshRouting mesh, ImmutableArray<ExpertPeer> peers)
    {
        var side = mesh.Of(arm);
        var phase = side.Phase is null ? new(null, null, 0, 0) : pool.PhaseOf(mesh, side);
        var members = lease?.Follow(side.Experts) ?? wanted;
        var experts = side.Experts.And(members);
        var lacksVoter = lease is not null && experts.WritersOf(pool.Experts).All(peer => lease.Specialists.Contains(peer.Id));
        if (phase.Effective == 0 && Alone(experts.WritersOf(pool.Experts)) is { } best)
            experts = experts.And(new([best]));
        var options = phase.Effective switch
        {
            1 => side.Options with { Gate = GateKind.Uniform },
            2 or 3 => side.Options with { Gate = GateKind.Learned },
            _ => side.Options,
        };
        var gate = pool.Routing.GateFor(side, peers.FirstOrDefault(p => p.Writes)?.Tokenizer);
        var snapshot = new SessionSnapshot(options, gate, mesh.Version, arm, phase, side.Learning)
        {
            Pool = mesh.Pool,
            Experts = experts,
            Prior = phase.Effective == 3 ? pool.Standings : null,
        };
        Volatile.Write(ref _held, new(mesh, peers, snapshot, lacksVoter ? members : null));
        return snapshot;
    }

    /// <summary>A session that has one expert keeps it while it is there.</summary>
    private ExpertId? Alone(IEnumerable<ExpertPeer> able)
    {
        var peers = able.ToList();
        return _held?.Snapshot is { Phase.Effective: 0 } held && peers.Find(held.Experts.Admits) is { } known ? known.Id : pool.Standings.Best(peers)?.Id;
    }

    /// <param name="Awaited">The members, while none of their voters is ready. Time alone can then bring a fallback.</param>
    private sealed record Held(MeshRouting Mesh, ImmutableArray<ExpertPeer> Peers, SessionSnapshot Snapshot, ExpertFilter? Awaited);
}
