using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Phases;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.Options;
using Router.Api.Features.Governance.Canary;
using Router.Api.Features.Governance.Routing;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Settings;

namespace Router.Api.Admin;

/// <summary><c>GET /mesh/status</c>.</summary>
internal static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/status", Get).Describe<MeshStatus>("Mesh", "What the mesh is made of and how busy it is.");

    private static JsonHttpResult<MeshStatus> Get(
        IExpertDirectory experts, IExpertPool pool, GenerationQueue queue, IOptions<RouterOptions> limits, RoutingSource routing, CanaryMeter meter, IMeshNode node, IOptions<GovernanceOptions> governance, RouterClock clock) =>
        TypedResults.Json(
            new MeshStatus(
                pool.Peers.Length > 0 ? "ready" : "waiting", pool.Peers.Length, experts.List().Count, queue.Running, queue.Waiting,
                limits.Value.MaxConcurrent, limits.Value.MaxQueued, clock.UptimeSeconds, experts.TokenizerFingerprint, View(routing.Current.Control.Options, routing.Current.Control.Gate is not null),
                View(governance.Value.Enabled || node.IsGoverned, node, routing, meter, pool),
                routing.GateFor(routing.Current.Control, experts.TokenizerFingerprint)?.Question?.Reader),
            MeshJson.Default.MeshStatus);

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
