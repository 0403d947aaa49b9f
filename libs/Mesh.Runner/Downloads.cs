using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Hosting;

namespace Mesh.Runner;

/// <summary>Carries out <see cref="DownloadOrder"/>s in the background, so that the replica goes on answering.</summary>
public sealed class Downloads(ModelRunner experts, HubModels models, IHostApplicationLifetime lifetime, TimeProvider time)
{
    /// <summary>A fault or a cancellation is the report's <see cref="DownloadReport.Failure"/>.</summary>
    public async Task<DownloadReport> RunAsync(DownloadOrder order, Action<Download> progress, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.ApplicationStopping);
        var job = new Job(progress);
        try
        {
            return await Task.Run(() => RunAsync(order, job, stop.Token), stop.Token) with { IsDone = true, Progress = job.Progress };
        }
        catch (Exception fault) when (fault is HubException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            return new() { IsDone = true, Progress = job.Progress, Failure = fault.Message };
        }
    }

    private async Task<DownloadReport> RunAsync(DownloadOrder order, Job job, CancellationToken cancellationToken)
    {
        var (name, settings) = (HubName.Parse(order.Spec.ModelPath), models.Settings());
        var cache = new ModelCache(settings);
        switch (order.Action)
        {
            case DownloadAction.Check or DownloadAction.Stage or DownloadAction.Update:
                return await AskHubAsync(order, name, job, cancellationToken);
            case DownloadAction.Prune:
                return new() { FreedBytes = cache.RemoveReplaced(name, order.Used) };
            case DownloadAction.Discard or DownloadAction.Delete:
                var freed = await new UnfinishedDownloads(settings, time).RemoveAsync(name, cancellationToken);
                if (order.Action == DownloadAction.Delete && cache.Find(name) is { } whole && !cache.IsUsed(whole.Path, order.Used))
                    freed = (freed ?? 0) + (cache.RemoveOwn(name, order.Used) ?? 0);
                return new() { FreedBytes = freed };
            default:
                return new() { IsStale = experts.IsStale(order.Spec) };
        }
    }

    private async Task<DownloadReport> AskHubAsync(DownloadOrder order, HubName name, Job job, CancellationToken cancellationToken)
    {
        using var hub = new ModelHub(models.Settings(), time)
        {
            WithProjectors = order.Spec.ProjectorPath is null,
            OnlyVersion = order.Version is { } version ? HubName.Parse(version) : null,
            CheckUpdate = async path =>
            {
                await experts.InspectUpdateAsync(order.Spec, path, cancellationToken);
                if (order.Action == DownloadAction.Update)
                    await experts.WaitUntilIdleAsync(order.Spec.Id, cancellationToken);
            },
        };
        var check = await (order.Action switch
        {
            DownloadAction.Update => hub.UpdateAsync(name, job, cancellationToken),
            DownloadAction.Stage => hub.StageAsync(name, job, cancellationToken),
            _ => hub.CheckAsync(name, job, cancellationToken),
        });
        return new() { Newer = check.Newer?.ToString(), Warning = check.Unchecked ?? models.ProjectorOf(order.Spec).Failure };
    }

    private sealed class Job(Action<Download> progress) : IProgress<HubProgress>
    {
        public Download? Progress { get; private set; }

        public void Report(HubProgress value)
        {
            if (value.Pause is null)
                progress(Progress = new(value.Done, value.Total));
        }
    }
}
