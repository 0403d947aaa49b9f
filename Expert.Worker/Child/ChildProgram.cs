using Expert.Worker.Hosting;
using Mesh.Contracts.Streams;
using Mesh.Platform.Processes;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Runner.Http;
using OpenTelemetry.Logs;
using ServiceDefaults;

namespace Expert.Worker.Child;

/// <summary>The child of <c>mesh serve</c>. Its runner answers the router at once, without a web server or a sidecar.</summary>
/// <param name="Port">Of the <see cref="RunnerLink"/>, whose token is <c>APP_API_TOKEN</c>.</param>
/// <param name="WorkerMayStart">See <see cref="LateWorker"/>.</param>
public sealed record ChildProgram(int Port, ChildStart Start, Task WorkerMayStart)
{
    /// <inheritdoc cref="Service.RunAsync(Embedding, CancellationToken)"/>
    public Task<int> RunAsync(Embedding embedding, CancellationToken stop) => Service.RunPlainAsync(embedding, Add, async host =>
    {
        var worker = host.Services.GetRequiredService<LateWorker>();
        if (Start == ChildStart.ModelFirst)
            host.Services.GetRequiredService<EarlyLoad>().Begin();
        await host.StartAsync(CancellationToken.None);
        using var drained = new CancellationTokenSource();
        await Task.WhenAny(WorkerMayStart.WaitAsync(stop), worker.Needed);
        var running = stop.IsCancellationRequested ? Task.FromResult(0) : WorkerOver(host.Services).RunAsync(embedding, drained.Token);
        await Task.WhenAny(running.WaitAsync(stop));
        // The last steps of a split model need the worker's tunnels.
        await host.StopAsync(CancellationToken.None);
        await drained.CancelAsync();
        return await running;
    });

    private static Service WorkerOver(IServiceProvider runner) => new(builder => builder.AddExpertWorker(runner), app =>
    {
        app.MapExpertWorker();
        foreach (var exporter in app.Services.GetServices<ILoggerProvider>().OfType<OpenTelemetryLoggerProvider>())
            runner.GetRequiredService<ILoggerFactory>().AddProvider(exporter);
        app.Lifetime.ApplicationStarted.Register(() => runner.GetRequiredService<LateWorker>().OnStarted(app.Services));
    });

    private void Add(IHostApplicationBuilder builder)
    {
        var token = builder.Configuration["APP_API_TOKEN"] ?? throw new InvalidOperationException("Only `mesh serve` starts this program.");
        var worker = new LateWorker();
        builder.Services.AddSingleton(worker).AddSingleton<ISplitter>(worker).AddSingleton<EarlyLoad>().AddSingleton<LinkCalls>();
        builder.Services.AddSingleton<HaltCheck>(() => (worker.Node.IsCompleted ? worker.Node.Result : null)?.RequireSpeech());
        builder.Services.AddHostedService(
            services => ActivatorUtilities.CreateInstance<LinkServer>(services, Port, token, Start == ChildStart.WorkerFirst));
        builder.AddRunner();
        builder.AddLocalRunner(new($"{RunnerLink.Scheme}://127.0.0.1:{Port}"));
    }
}
