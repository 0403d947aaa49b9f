using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Phases;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Options;
using Router.Api.Features.Governance.Canary;
using Router.Api.Features.Governance.Routing;
using Router.Api.Http;
using Router.Api.Http.OpenApi;

namespace Router.Api.Admin;

/// <summary><c>GET /mesh/status</c>.</summary>
internal static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/status", Get).Describe<MeshStatus>("Mesh", "Shows the mesh's components and load.");

    /// <summary>Counts are of all pools; limits, tokenizer, gate and phase are those of the mixture's.</summary>
    private static JsonHttpResult<MeshStatus> Get(
        IExpertDirectory experts, ModelDirectory models, PoolGovernance pools, IMeshNode node, IOptions<GovernanceOptions> governance, RouterClock clock)
    {
        var (pool, ready, known) = (models.Default, models.Ready.Count(), experts.List());
        var (routing, meter, tokenizer) = (pools.Of(pool).Routing, pools.Of(pool).Meter, pool.Tokenizers.Fingerprint);
        return TypedResults.Json(
            new MeshStatus(
                ready > 0 || known.Any(e => e.State == ExpertState.Unloaded && !experts.IsOffline(e.Id)) ? "ready" : "waiting", ready, known.Count,
                models.Pools.Sum(p => p.Queue.Running), models.Pools.Sum(p => p.Queue.Waiting),
                pool.Queue.Limits.MaxConcurrent, pool.Queue.Limits.MaxQueued, clock.UptimeSeconds, tokenizer,
                View(routing.Current.Control.Options, routing.Current.Control.Gate is not null),
                View(governance.Value.Enabled || node.IsGoverned, node, routing, meter, pool.Experts), routing.GateFor(routing.Current.Control, tokenizer)?.Question?.Reader),
            MeshJson.Default.MeshStatus);
    }

    private static GovernanceView View(bool isEnabled, IMeshNode node, RoutingSource routing, CanaryMeter meter, IExpertPool pool)
    {
        var current = routing.Current;
        var phase = PhaseTable.Of(current.Control.Phase, current.Thresholds, pool.Peers.Count(p => p.Writes && current.Control.Experts.Admits(p.Id)));
        return new(
            isEnabled, node.Configuration?.Mesh, current.Version, routing.Fault, node.Lease.ToString().ToLowerInvariant(), node.IsHalted, HaltView.Of(node),
            new(phase.Configured, phase.Effective, phase.IsDegraded, phase.Present, phase.Needed),
            current.Canary is { } canary ? new(canary.Proposal, canary.Share, current.Candidate is not null, meter.Read()) : null);
    }

    /// <summary>Without a trained gate the learned one is the evidence alone.</summary>
    private static EnsembleOptions View(EnsembleOptions options, bool isTrained) =>
        options.Gate == GateKind.Learned && !isTrained ? options with { Gate = GateKind.Evidence } : options;
}
