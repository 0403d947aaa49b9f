using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Features.Governance.Canary;
using Mesh.Governance.Phases;
using Mesh.Pools.Experts;
using Mesh.Serving.Answers;

namespace Mesh.Features.Governance.Routing;

/// <summary>One pool under people's decisions. Begins its sessions, and says which side of a canary each is on.</summary>
public sealed class MeshSessions
{
    private readonly ExpertDirectory _directory;
    private readonly Func<IEnumerable<ExpertId>> _unloaded;
    private readonly ConditionalWeakTable<ArmRouting, Online> _online = [];

    /// <param name="own">The pool's own settings and gate.</param>
    /// <param name="unloaded">Its replicas that would write after a load.</param>
    public MeshSessions(IExpertPool experts, RoutingSnapshot own, ExpertDirectory directory, Func<IEnumerable<ExpertId>> unloaded, ILogger<RoutingSource> log) =>
        (Experts, _directory, _unloaded, Routing) = (experts, directory, unloaded, new(own, Meter, log));

    public IExpertPool Experts { get; }
    public RoutingSource Routing { get; }
    public CanaryMeter Meter { get; } = new();
    public ExpertStandings Standings { get; init; } = new();

    /// <summary>A user's session. Its side follows from the name that the request gives it, else from <c>user</c>, else from the answer's id.</summary>
    /// <param name="isTried">The canary, if there is one, runs in this pool.</param>
    public MeshSession Begin(AnswerRun run, bool isTried)
    {
        var (mesh, peers) = (Routing.Current, Experts.Peers);
        if (!isTried || mesh.Candidate is null)
            return new(Arm.Control, null, this, run.Model.Wanted, run.Model);
        var arm = mesh.ArmOf(run.Plan.Request.Session ?? run.Plan.Settings.User ?? run.Plan.Id, id => PeerIndex.Of(peers).ReplicasOf(id).Length > 0);
        return new(arm, IsMeasured(run, mesh) ? Meter.Begin(run.Plan.Id, mesh.Canary!.Proposal, arm) : null, this, run.Model.Wanted, run.Model);
    }

    /// <summary>What a request would be answered with that is no user's session.</summary>
    public MeshSession Peek(ExpertFilter wanted) => new(Arm.Control, null, this, wanted);

    /// <summary>Phases go by the size of the mesh, so every replica counts. It counts whether it is loaded or not, or a phase would change with the memory.</summary>
    public PhaseStatus PhaseOf(MeshRouting mesh, ArmRouting side) => PhaseTable.Of(side.Phase, mesh.Thresholds, OnlineOf(side).Count);

    /// <summary>The expert that answers alone on that side; null where the phase lets several answer.</summary>
    public ExpertId? AloneOf(MeshRouting mesh, ArmRouting side) => side.Phase is not null && PhaseOf(mesh, side).Effective == 0 ? OnlineOf(side).Best : null;

    /// <summary>Counting looks at every replica, so it is done once after each change.</summary>
    private Online OnlineOf(ArmRouting side)
    {
        var (names, peers) = (_directory.Experts, Experts.Peers);
        if (_online.TryGetValue(side, out var known) && known.Names == names && known.Peers == peers)
            return known;
        var count = peers.Where(peer => peer.Writes).Select(peer => peer.Replica.Name).Union(_unloaded()).Count(name => side.Experts.Admits(_directory.ExpertOf(name), name));
        _online.AddOrUpdate(side, known = new(names, peers, count, Standings.Best(side.Experts.WritersOf(Experts))?.Id));
        return known;
    }

    /// <summary>
    /// Who names settings has the same ones on both sides. In the default pool, neither do experts that a request names say anything of the mixture. Other pools
    /// are mostly asked that way, so there it counts, unless the change is about who may answer. One expert alone counts only where it is the whole pool.
    /// </summary>
    private bool IsMeasured(AnswerRun run, MeshRouting mesh) => mesh.Pool.IsDefault || mesh.ChangesExperts
        ? run.Model.Only is null && run.Plan.Settings.Ensemble is null or { IsEmpty: true }
        : (run.Plan.Settings.Ensemble is not { } own || (own with { Experts = null }).IsEmpty) && (run.Model.Only is null || HasOneWriter);

    private bool HasOneWriter => !Experts.Peers.Where(p => p.Writes).Select(p => p.Id).Concat(_unloaded().Select(_directory.ExpertOf)).Distinct().Skip(1).Any();

    private sealed record Online(IReadOnlyList<ExpertId> Names, ImmutableArray<ExpertPeer> Peers, int Count, ExpertId? Best);
}
