using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Mesh.Runner;

/// <summary>Carries out <see cref="DownloadOrder"/>s in the background, so that the replica goes on answering.</summary>
public sealed class DownloadJobs(
    ModelRunner experts, HubModels models, IOptions<WorkerOptions> options, IHostApplicationLifetime lifetime, TimeProvider time)
{
    private const int MaxJobs = 256;

    /// <summary>After so long without a call, the router that gave the order is gone.</summary>
    private static readonly TimeSpan AbandonTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<Guid, Job> _jobs = [];

    /// <inheritdoc cref="ExpertActorContract.Download"/>
    public async Task<DownloadReport> FollowAsync(DownloadOrder order)
    {
        var isCancel = order.Action == DownloadAction.Cancel;
        if (!_jobs.TryGetValue(order.Id, out var job))
        {
            if (isCancel || _jobs.Count >= MaxJobs)
                return new() { IsDone = true, Failure = isCancel ? null : "The worker has too many pulls running. Try again later." };
            job = Start(order);
            // Only the first call waits: the actor's turns are needed for answers too.
            await Task.WhenAny(job.Result, Task.Delay(options.Value.StepTurn, time, CancellationToken.None));
        }
        if (!isCancel && !job.Result.IsCompleted)
        {
            job.Stop.CancelAfter(AbandonTimeout);
            return new() { Progress = job.Progress };
        }
        await job.Stop.CancelAsync();
        return isCancel ? new() { IsDone = true } : await job.Result with { IsDone = true, Progress = job.Progress };
    }

    private Job Start(DownloadOrder order)
    {
        // Every job ends with its cancellation, which also frees the timer.
        var job = _jobs[order.Id] = new(new(AbandonTimeout, time));
        job.Stop.Token.Register(() => _jobs.TryRemove(order.Id, out _));
        job.Result = Task.Run(async () =>
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(job.Stop.Token, lifetime.ApplicationStopping);
            try
            {
                return await RunAsync(order, job, stop.Token);
            }
            catch (Exception fault) when (fault is HubException or IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                return new DownloadReport { Failure = fault.Message };
            }
        });
        return job;
    }

    private async Task<DownloadReport> RunAsync(DownloadOrder order, Job job, CancellationToken cancellationToken)
    {
        var (name, settings) = (HubName.Parse(order.Spec.ModelPath), models.Settings());
        var cache = new ModelCache(settings);
        switch (order.Action)
        {
            case DownloadAction.Check or DownloadAction.Update:
                return await AskHubAsync(order, name, job, cancellationToken);
            case DownloadAction.Prune:
                return new() { FreedBytes = cache.RemoveReplaced(name, order.Used) };
            case DownloadAction.Discard or DownloadAction.Delete:
                var freed = await new UnfinishedDownloads(settings, time).RemoveAsync(name, cancellationToken);
                if (order.Action == DownloadAction.Delete && cache.Find(name) is { } whole && !cache.IsUsed(whole.Path, order.Used))
                    freed = (freed ?? 0) + cache.Remove(name, order.Used);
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
            CheckUpdate = path => experts.PrepareUpdateAsync(order.Spec, path, cancellationToken),
        };
        var check = order.Action == DownloadAction.Update
            ? await hub.UpdateAsync(name, job, cancellationToken)
            : await hub.CheckAsync(name, job, cancellationToken);
        return new() { Newer = check.Newer?.ToString(), Warning = check.Unchecked ?? models.ProjectorOf(order.Spec).Failure };
    }

    private sealed class Job(CancellationTokenSource stop) : IProgress<HubProgress>
    {
        public CancellationTokenSource Stop => stop;

        public Task<DownloadReport> Result { get; set; } = null!;

        public Download? Progress { get; private set; }

        public void Report(HubProgress value) => Progress = value.Pause is null ? new(value.Done, value.Total) : Progress;
    }
}
