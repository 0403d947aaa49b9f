using Mesh.Contracts.Experts;
using Mesh.Store.Settings;
using Mesh.Workers.Actors;
using Microsoft.Extensions.Options;

namespace Mesh.Workers.Gateways;

/// <summary>Which machines are connected to which gateways. One call to each gateway waits for its changes, however many machines there are. Safe for concurrent use.</summary>
public sealed class LiveGateways(IActorCalls actors, IOptions<RegistryOptions> options, TimeProvider time) : IAsyncDisposable
{
    /// <summary>Failures in a row. A single call also fails whenever Dapr moves actors.</summary>
    private const int FailuresUntilDown = 2, FailuresUntilForgotten = 20;

    private static readonly TimeSpan SearchPause = TimeSpan.FromMilliseconds(500), ListPause = TimeSpan.FromSeconds(5), RetryPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Changes that come in a burst are read together.</summary>
    private static readonly TimeSpan ReadPause = TimeSpan.FromMilliseconds(20);

    private static readonly ReplicaId ListId = new(ExpertId.Parse(GatewayActorContract.Id));

    /// <summary>The id of the actors in which this router waits for the gateways' changes.</summary>
    private readonly ReplicaId _follower = new(ExpertId.Parse($"router-{Guid.NewGuid():N}"));
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (Gateway Gateway, Task Following)> _gateways = [];
    private readonly CancellationTokenSource _stop = new();
    private Task? _running;
    private bool _isMissing;

    /// <summary>The machine with this name has come, gone or changed.</summary>
    public event Action<string?>? Changed;

    /// <summary>The gateways that answer and have the machine. They are followed from the first question on.</summary>
    public Gateway[] Of(string machine)
    {
        lock (_gate)
        {
            _running ??= Task.Run(RunAsync);
            Gateway[] found = [.. _gateways.Values.Select(entry => entry.Gateway).Where(gateway => gateway.Reaches(machine))];
            _isMissing |= found.Length == 0;
            return found;
        }
    }

    /// <summary>The workers of fleets at the gateways that answer.</summary>
    public FleetWorker[] FleetWorkers()
    {
        lock (_gate)
        {
            _running ??= Task.Run(RunAsync);
            var names = _gateways.Values.Where(entry => !entry.Gateway.IsDown).SelectMany(entry => entry.Gateway.Machines.Keys);
            return [.. names.Distinct().Select(FleetWorker.Parse).OfType<FleetWorker>()];
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await (_running ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task following;
        lock (_gate)
            following = Task.WhenAll(_gateways.Values.Select(entry => entry.Following));
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync()
    {
        for (long? read = null; ; await Task.Delay(SearchPause, time, _stop.Token))
        {
            // A machine that no known gateway has may be at a new one.
            lock (_gate)
                if (!Interlocked.Exchange(ref _isMissing, false) && _gateways.Count > 0 && read is { } last && time.GetElapsedTime(last) < ListPause)
                    continue;
            read = time.GetTimestamp();
            try
            {
                var keys = await actors.AskAsync<string[]>(GatewayActorContract.ActorType, ListId, GatewayActorContract.List, null, _stop.Token);
                lock (_gate)
                    foreach (var key in keys.Where(key => _gateways.Count < WorkerActorContract.MaxWorkers && !_gateways.ContainsKey(key)))
                    {
                        var gateway = new Gateway(key);
                        _gateways[key] = (gateway, Task.Run(() => FollowAsync(gateway)));
                    }
            }
            catch (ExpertUnreachableException)
            {
                // No gateway is up, so all machines are away.
            }
        }
    }

    private async Task FollowAsync(Gateway gateway)
    {
        var query = new MachinesQuery(Guid.Empty, 0, options.Value.CallTimeout / 2);
        for (var failures = 0; failures < FailuresUntilForgotten; await Task.Delay(failures < FailuresUntilDown ? ReadPause : RetryPause, time, _stop.Token))
            try
            {
                var asked = failures == 0 ? query : query with { Wait = TimeSpan.Zero };
                var changes = await actors.AskAsync<MachineChanges>(GatewayActorContract.ActorTypeOn(gateway.Key), _follower, GatewayActorContract.Follow, asked, _stop.Token);
                Take(gateway, changes, isWhole: changes.Epoch != query.Epoch);
                (query, failures) = (query with { Epoch = changes.Epoch, Position = changes.Position }, 0);
            }
            catch (ExpertUnreachableException)
            {
                if (++failures == FailuresUntilDown)
                    lock (_gate)
                    {
                        gateway.IsDown = true;
                        Wake(gateway.Machines.Keys);
                    }
            }
        // The list brings it back if it lives.
        lock (_gate)
            _gateways.Remove(gateway.Key);
    }

    private void Take(Gateway gateway, MachineChanges changes, bool isWhole)
    {
        lock (_gate)
        {
            string[] before = isWhole || gateway.IsDown ? [.. gateway.Machines.Keys] : [];
            gateway.IsDown = false;
            foreach (var machine in isWhole ? before.Except(changes.Connected) : changes.Gone)
                gateway.Machines.TryRemove(machine, out _);
            foreach (var machine in changes.Connected)
                gateway.Machines[machine] = true;
            Wake(before.Union(changes.Gone).Union(changes.Connected));
        }
    }

    private void Wake(IEnumerable<string> machines)
    {
        foreach (var machine in machines)
            Changed?.Invoke(machine);
    }
}
