using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Features.Governance.Routing;
using Mesh.Features.Status;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Store;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Options;
using Router.Api.Http;
using Router.Api.Http.OpenApi;

namespace Router.Api.Admin;

/// <summary><c>GET /mesh/status</c> and <c>GET /mesh/pool</c>.</summary>
internal static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder app)
    {
        app.MapGet("/mesh/status", Get).Describe<MeshStatus>("Mesh", "Shows the mesh's components and load.");
        app.MapGet("/mesh/pool", GetPool).Produces<PoolView>().Describe("Mesh", "Shows the pool that a model belongs to.", StatusCodes.Status404NotFound);
    }

    private static JsonHttpResult<PoolView> GetPool(string? model, ExpertDirectory experts, ModelDirectory models, PoolGovernance pools)
    {
        var member = models.Describe(models.Find(model ?? ModelDirectory.Mixture)).Members.FirstOrDefault(e => e is { Model: not null, State: not ExpertState.Refused })
            ?? throw ApiErrors.NotFound("The model is in no pool, because none of its experts can answer. GET /mesh/experts says why.", "model", "pool_not_found");
        var members = MembersOf([.. experts.List().Where(expert => !experts.IsOnTrial(expert.Id))], models);
        return TypedResults.Json(View(models.PoolOf(member.Id), pools, members), MeshJson.Default.PoolView);
    }

    /// <summary>Counts are of all pools; limits, tokenizer, gate and phase are those of the mixture's.</summary>
    private static JsonHttpResult<MeshStatus> Get(
        ExpertDirectory experts, ModelDirectory models, ExpertViews views, PoolGovernance pools, IMeshNode node, IOptions<GovernanceOptions> governance,
        RouterClock clock, Database database)
    {
        var (pool, known) = (models.Default, experts.List().Where(views.IsShown).ToList());
        var peers = models.Ready.Where(peer => !experts.IsOnTrial(peer.Replica.Name)).ToList();
        var (ready, members) = (peers.Where(peer => !peer.OnlyByName).Select(peer => peer.Id).ToHashSet(), MembersOf(known, models));
        var unloaded = known.Where(e => e.State == ExpertState.Unloaded && views.StateOf(e).State == "unloaded" && !experts.IsOnlyByName(e.Id))
            .Select(e => experts.ExpertOf(e.Id)).Except(ready).Count();
        var (main, routing) = (View(pool, pools, members), pools.Of(pool).Routing);
        var view = new GovernanceView(
            governance.Value.Enabled || node.IsGoverned, node.Configuration?.Mesh, routing.Current.Version, routing.Fault, node.Lease.ToString().ToLowerInvariant(),
            node.IsHalted, HaltView.Of(node), main.Phase, CanaryOf(pools.Of(pools.Tried ?? pool)));
        return TypedResults.Json(
            new MeshStatus(
                peers.Count > 0 || known.Any(e => e.State == ExpertState.Unloaded && !experts.IsOffline(e.Id)) ? "ready" : "waiting",
                ready.Count, known.Count(e => experts.ExpertOf(e.Id) == e.Id),
                models.Pools.Sum(p => p.Queue.Running), models.Pools.Sum(p => p.Queue.Waiting),
                pool.Queue.Limits.MaxConcurrent, pool.Queue.Limits.MaxQueued, clock.UptimeSeconds,
                main.TokenizerFingerprint, main.Ensemble, view, main.GateReader,
                [.. models.Pools.Where(p => p.Family.Length > 0).Select(p => p == pool ? main : View(p, pools, members))])
            {
                ExpertsUnloaded = unloaded,
                ReplicasReady = peers.Count,
                ReplicasKnown = known.Count,
                StorageFault = database.Fault,
            },
            MeshJson.Default.MeshStatus);
    }

    private static ILookup<ModelPool, string> MembersOf(IReadOnlyList<ExpertStatus> known, ModelDirectory models) =>
        known.Where(e => e is { Model: not null, State: not ExpertState.Refused }).ToLookup(e => models.PoolOf(e.Id), e => e.Id.Value);

    private static PoolView View(ModelPool pool, PoolGovernance governance, ILookup<ModelPool, string> members)
    {
        var (sessions, tokenizer) = (governance.Of(pool), pool.Fingerprint);
        var current = sessions.Routing.Current;
        var (phase, gate) = (sessions.PhaseOf(current, current.Control), sessions.Routing.GateFor(current.Control, tokenizer));
        return new(
            pool.Family, current.Pool.IsDefault, [.. members[pool]], governance.SampleOf(pool), tokenizer, View(current.Control.Options, gate is not null),
            governance.Decisions.Configuration?.For(pool.Family, current.Pool.IsDefault).Routing.Gate, gate?.Question?.Reader ?? pool.GateReader.OwnReader?.Value,
            new(phase.Configured, phase.Effective, phase.IsDegraded, phase.Present, phase.Needed), governance.Tried == pool ? CanaryOf(sessions) : null);
    }

    private static CanaryView? CanaryOf(MeshSessions pool) =>
        pool.Routing.Current is { Canary: { } canary } current ? new(canary.Proposal, canary.Share, current.Candidate is not null, pool.Meter.Read()) : null;

    /// <summary>Without a trained gate the learned one is the evidence alone.</summary>
    private static EnsembleOptions View(EnsembleOptions options, bool isTrained) =>
        options.Gate == GateKind.Learned && !isTrained ? options with { Gate = GateKind.Evidence } : options;
}
