using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Actors;

/// <summary>Keeps downloads running between the turns of an actor.</summary>
internal sealed class DownloadJobs(Downloads downloads, IOptions<WorkerOptions> options, TimeProvider time)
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
        return isCancel ? new() { IsDone = true } : await job.Result;
    }

    private Job Start(DownloadOrder order)
    {
        // Every job ends with its cancellation, which also frees the timer.
        var job = _jobs[order.Id] = new(new(AbandonTimeout, time));
        job.Stop.Token.Register(() => _jobs.TryRemove(order.Id, out _));
        job.Result = downloads.RunAsync(order, progress => job.Progress = progress, job.Stop.Token);
        return job;
    }

    private sealed record Job(CancellationTokenSource Stop)
    {
        public Task<DownloadReport> Result { get; set; } = null!;

        public Download? Progress { get; set; }
    }
}
