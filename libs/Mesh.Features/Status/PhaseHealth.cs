using Mesh.Features.Governance.Routing;
using Mesh.Pools;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Mesh.Features.Status;

/// <summary>Degraded while a pool lacks the experts that its phase needs. The router still answers, so <c>/health</c> stays 200.</summary>
public sealed class PhaseHealth(ModelDirectory models, PoolGovernance pools) : IHealthCheck
{
    /// <summary>Null while no pool lacks any. Without a phase nothing is counted.</summary>
    public string? Shortage => models.Pools.Select(pools.Of)
        .Select(pool => pool.Routing.Current is { Control.Phase: > 0 } current ? pool.PhaseOf(current, current.Control).Reason : null)
        .FirstOrDefault(reason => reason is not null);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(Shortage is { } reason ? HealthCheckResult.Degraded(reason) : HealthCheckResult.Healthy());
}
