using Mesh.Contracts.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>When to ask a host that pushes no status: another server, or a worker or gateway whose feed has failed.</summary>
/// <param name="replicas">How many the mesh has now.</param>
public sealed class StatusPoll(Func<int> replicas, ReplicaOptions options, TimeProvider time)
{
    /// <summary>A worker that loads answers when it is done, or after a quarter of a second.</summary>
    private static readonly TimeSpan LoadingPause = TimeSpan.FromMilliseconds(20);

    public async Task WaitAsync(Replica row, CancellationToken cancellationToken)
    {
        const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
        if (row.Report is { State: ExpertState.Ready or ExpertState.Unloaded or ExpertState.Refused, ActiveSessions: 0, MissingBytes: 0 })
        {
            var rest = new IdlePace(replicas()).Rest(options.WatchInterval, row.Connection?.OutlivesSidecar ?? true, options.Random);
            await (row.Connection?.Used.WaitAsync(rest, time, cancellationToken) ?? Task.Delay(rest, time, cancellationToken)).ConfigureAwait(Quietly);
            await options.Awake().WaitAsync(IdlePace.MaxWithoutStream, time, cancellationToken).ConfigureAwait(Quietly);
        }
        var isLoading = row is { Report.State: ExpertState.Loading, Source.RunsOnWorker: true };
        await Task.Delay(isLoading ? LoadingPause : options.WatchInterval, time, cancellationToken);
    }
}
