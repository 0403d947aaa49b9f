using System.Runtime.InteropServices;
using Mesh.Contracts.Timing;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Store;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Router.Api.Fleets;

/// <summary>
/// When a fleet's router takes requests. It is ready once it knows the models and the blocked texts. After SIGTERM it is unready
/// but goes on working, until the platform has stopped sending requests and the last one has ended. Then its host stops.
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
    private int _inFlight;

    /// <summary>An answer is in both counts. Only the demand has those without a client, and only the other has pulls and votes.</summary>
    private int Requests => Math.Max(Volatile.Read(ref _inFlight), services.GetRequiredService<ModelDirectory>().Demand.Read().Requests);

    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        // A client that keeps its connection would go on asking this router.
        if (Volatile.Read(ref _isDraining) && HttpProtocol.IsHttp11(context.Request.Protocol))
            context.Response.Headers.Connection = "close";
        // A GET may watch for ever, and can be sent again to another router.
        return HttpMethods.IsGet(context.Request.Method) ? next(context) : CountAsync(context, next);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        _wasReady |= services.GetRequiredService<ExpertDirectory>() is { IsComplete: true, IsStarting: false };
        var reason = Volatile.Read(ref _isDraining) ? "This router is stopping."
            : !_wasReady ? "This router has not read the list of models yet."
            : !services.GetRequiredService<SharedJournal>().IsLoaded ? "This router has not read the blocked texts from its database yet."
            : null;
        return Task.FromResult(reason is null ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(reason));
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
            LogDraining(Requests);
            using var deadline = new Deadline(MaxDrain, time, life.ApplicationStopping);
            for (var pause = MinDrain; !deadline.Token.IsCancellationRequested && (pause == MinDrain || Requests > 0); pause = PollInterval)
                await Task.Delay(pause, time, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        life.StopApplication();
    }

    private async Task CountAsync(HttpContext context, RequestDelegate next)
    {
        Interlocked.Increment(ref _inFlight);
        try
        {
            await next(context);
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }

    [LoggerMessage(LogLevel.Information, "This router stops when its requests have ended. It has {Count} now.")]
    private partial void LogDraining(int count);
}
