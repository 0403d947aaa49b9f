using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;

namespace Router.Api.Protocols.Ollama;

/// <summary>Has a replica's worker update or delete its files. The router may be on another machine than they are.</summary>
internal sealed class DownloadOrders(
    ExpertDirectory experts, IRunners runners, IPoolRules rules, IHostApplicationLifetime lifetime, TimeProvider time)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The replicas whose models the workers download.</summary>
    public IEnumerable<Replica> Replicas =>
        experts.Now.All.Where(row => row is { IsReference: false, Source.Kind: SourceKind.Hub } && !experts.IsOnTrial(row.Id.Name));

    /// <summary>Waits for the end of the order, whose deadlines are the worker's. A worker that does not answer is a failure.</summary>
    /// <param name="tell">Is called ten times a second and at the end, with the progress if there is any.</param>
    /// <param name="version">See <see cref="DownloadOrder.Version"/>.</param>
    public async Task<DownloadReport> RunAsync(
        Replica replica, DownloadAction action, CancellationToken cancellationToken, Func<Download?, Task>? tell = null, string? version = null)
    {
        var used = experts.Now.Wanted.Specs.Where(spec => spec.Source.Kind != SourceKind.Server && spec.Source.Machine is null)
            .SelectMany(spec => new[] { spec.ModelPath, spec.DraftModelPath }).OfType<string>().Distinct();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Download? progress = null;
        var order = new DownloadOrder(Guid.NewGuid(), action, replica.Spec, [.. used]) { Version = version };
        var running = runners.Of(replica).DownloadAsync(order, now => progress = now, stop.Token);
        try
        {
            while (await Task.WhenAny(running, Task.Delay(ReportInterval, time, CancellationToken.None)) != running)
            {
                await (tell?.Invoke(progress) ?? Task.CompletedTask);
                if (!rules.MaySpeak || lifetime.ApplicationStopping.IsCancellationRequested)
                    throw rules.MaySpeak ? ApiErrors.Stopping() : ApiErrors.Halted();
            }
            var report = await running;
            await (tell?.Invoke(report.Progress) ?? Task.CompletedTask);
            return report;
        }
        catch (ExpertUnreachableException fault)
        {
            return new() { IsDone = true, Failure = fault.Message };
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
