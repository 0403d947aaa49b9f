using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Splitting.Stages;
using Mesh.Tunnels;

namespace Mesh.Splitting.StageHosting;

/// <summary>Follows what machines tell their tunnels anyway. It asks them nothing.</summary>
internal sealed class StageHosts(StageRunner runner, MachineTunnels tunnels, TimeProvider time) : BackgroundService, IStageHosts
{
    private readonly OwnHost _own = new(runner, time);
    private readonly ConcurrentDictionary<string, MachineHost> _machines = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IReadOnlyList<IStageHost> All => [_own, .. _machines.Values.Where(host => host.IsPresent).OrderBy(host => host.Name, StringComparer.Ordinal)];

    public Task Changed => Volatile.Read(ref _changed).Task;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (long position = 0; ;)
        {
            await tunnels.Changes.After(position).WaitAsync(stoppingToken);
            var (changes, isNew) = (tunnels.Changes.Read(position), false);
            position = changes.Position;
            foreach (var name in changes.Connected.Concat(changes.Gone))
                isNew |= Update(name);
            if (isNew)
                OnChanged();
        }
    }

    private bool Update(string name)
    {
        var tunnel = tunnels.Find(name);
        if (_machines.TryGetValue(name, out var known) && known.Tunnel == tunnel)
            return known.Update();
        // A model without a card may turn out to be the whole model, which then needs no split.
        if (tunnel?.StageHost is null || tunnel.Experts.Any(expert => expert is { Model: null, State: not ExpertState.Refused }))
            return _machines.TryRemove(name, out _);
        var host = new MachineHost(tunnel, OnChanged, time);
        host.Update();
        _machines[name] = host;
        return true;
    }

    private void OnChanged() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
