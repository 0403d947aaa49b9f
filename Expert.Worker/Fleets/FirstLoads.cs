using Mesh.Contracts.Experts;
using Mesh.Runner;
using Mesh.Tunnels;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Expert.Worker.Fleets;

/// <summary>
/// Keeps a new worker unready until it has loaded the models that are in use. Routers use it at once all the same,
/// but a rolling update stops its predecessor only then. Later loads do not count.
/// </summary>
internal sealed class FirstLoads(ModelRunner runner, DialledListener listener, TimeProvider time) : IHealthCheck
{
    /// <summary>By then the routers have heard of the worker, or of a model that it has inspected, and have said what it shall load.</summary>
    private static readonly TimeSpan OrderTime = TimeSpan.FromSeconds(3);

    private volatile bool _isDone;
    private long _seenLoading;

    /// <summary>Without a gateway, the <see cref="GatewayDialler"/> says what is wrong.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(listener.ConnectedFor is { } connected
            && FindObstacle(Array.ConvertAll(runner.List(), expert => (expert.State, expert.IsWanted)), connected) is { } obstacle
                ? HealthCheckResult.Unhealthy(obstacle) : HealthCheckResult.Healthy());

    /// <summary>Null: it is ready. Anybody may read this, so it names no model.</summary>
    internal string? FindObstacle((ExpertState State, bool IsWanted)[] models, TimeSpan connected)
    {
        if (_isDone)
            return null;
        if (models.Any(model => model.State == ExpertState.Loading))
            Volatile.Write(ref _seenLoading, time.GetTimestamp());
        if (connected < OrderTime || time.GetElapsedTime(Volatile.Read(ref _seenLoading)) < OrderTime)
            return "This worker is reading its models, or waiting for the routers' first orders.";
        // One model that is too large for the fleet must not stop every update.
        var refused = Array.FindAll(models, model => model.State == ExpertState.Refused);
        if (refused.Any(model => model.IsWanted || refused.Length == models.Length) && !models.Any(model => model.State == ExpertState.Ready))
            return "This worker has failed to load its models. Its log says why.";
        _isDone = true;
        return null;
    }
}
