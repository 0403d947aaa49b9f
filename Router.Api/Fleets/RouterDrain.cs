using System.Runtime.InteropServices;
using Mesh.Contracts.Timing;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Router.Api.Fleets;

/// <summary>
/// When a fleet's router takes requests. It is ready once it knows the models. After SIGTERM it is unready but goes on working,
/// until the platform has stopped sending requests and the last one has ended. Only then does its host stop.
/// </summary>
internal sealed partial class RouterDrain(IServiceProvider services, IHostApplicationLifetime life, TimeProvider time, ILogger<RouterDrain> log)
    : IHostLifetime, IHealthCheck, IDisposable
{
    /// <summary>A platform sends the signal and updates its load balancers side by side.</summary>
    internal static readonly TimeSpan MinDrain = TimeSpan.FromSeconds(5);

    internal static readonly TimeSpan MaxDrain = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private PosixSignalRegistration[] _signals = [];
    private bool _isDraining, _wasReady;

    /// <summary>A client that keeps its connection would go on asking this router.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (Volatile.Read(ref _isDraining) && HttpProtocol.IsHttp11(context.Request.Protocol))
            context.Response.Headers.Connection = "close";
        return next(context);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        _wasReady |= services.GetRequiredService<ExpertDirectory>() is { IsComplete: true, IsStarting: false };
        return Task.FromResult(Volatile.Read(ref _isDraining) ? HealthCheckResult.Unhealthy("This router is stopping.")
            : _wasReady ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy("This router has not read the list of models yet."));
    }

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        _signals = [.. new[] { PosixSignal.SIGTERM, PosixSignal.SIGINT }.Select(signal => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            _ = DrainAsync();
        }))];
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => Array.ForEach(_signals, signal => signal.Dispose());

    /// <summary>A second call stops the router at once.</summary>
    public async Task DrainAsync()
    {
        if (!Interlocked.Exchange(ref _isDraining, true))
        {
            var demand = services.GetRequiredService<ModelDirectory>().Demand;
            LogDraining(demand.Read().Requests);
            using var deadline = new Deadline(MaxDrain, time, life.ApplicationStopping);
            for (var pause = MinDrain; !deadline.Token.IsCancellationRequested && (pause == MinDrain || demand.Read().Requests > 0); pause = PollInterval)
                await Task.Delay(pause, time, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        life.StopApplication();
    }

    [LoggerMessage(LogLevel.Information, "This router stops when its requests have ended. It has {Count} now.")]
    private partial void LogDraining(int count);
}
