using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Pools.Experts;
using Mesh.Workers.Gateways;

namespace Mesh.Workers;

/// <summary>Tells the directory which workers of fleets the gateways have. A mesh without such a fleet makes no call for that.</summary>
public sealed class FleetFollower(LiveGateways gateways, ExpertDirectory directory, IMeshNode node, TimeProvider time) : BackgroundService
{
    /// <summary>A worker that only dials again keeps its rows. Removing them would unload its models.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ReviewPause = TimeSpan.FromSeconds(1);
    private readonly Dictionary<FleetWorker, long> _seen = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var revision = node.Revision; node.Configuration?.Fleets?.Any(fleet => fleet.Role == NodeKind.Worker) != true;)
            revision = await node.WaitForChangeAsync(revision, stoppingToken);
        gateways.Changed += _ => Volatile.Read(ref _changed).TrySetResult();
        while (true)
        {
            Volatile.Write(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously));
            await directory.SetFleetWorkersAsync(Review(), stoppingToken);
            await _changed.Task.WaitAsync(ReviewPause, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stoppingToken.ThrowIfCancellationRequested();
        }
    }

    private FleetWorker[] Review()
    {
        // A stream that works is better evidence than a sidecar that does not.
        var streaming = directory.Now.Own.Where(row => row.Connection is not null).Select(row => row.FleetWorker).OfType<FleetWorker>();
        foreach (var worker in gateways.FleetWorkers().Concat(streaming))
            _seen[worker] = time.GetTimestamp();
        foreach (var (worker, at) in _seen)
            if (time.GetElapsedTime(at) > Grace || node.Configuration!.FindFleet(worker.Fleet) is null)
                _seen.Remove(worker);
        // In one order on all routers, so that they load a model on the same worker first.
        return [.. _seen.Keys.OrderBy(worker => worker.Tag, StringComparer.Ordinal)];
    }
}
