using System.Collections.Concurrent;
using Mesh.Governance.Http;
using Mesh.Governance.Members;

namespace Expert.Worker.Tunnels;

/// <summary>The machines that have dialled this gateway. One that people revoke is cut off as soon as the configuration says so.</summary>
internal sealed partial class MachineTunnels(IMeshNode node, TimeProvider time, ILogger<MachineTunnels> log) : BackgroundService
{
    private readonly ConcurrentDictionary<string, MachineTunnel> _open = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IReadOnlyList<string> Names => [.. _open.Keys];

    /// <summary>Where the mesh's gateways are, as governance last said. Machines are told: the actor of their expert may move to any of them.</summary>
    public IReadOnlyList<string> Gateways { get; set; } = [];

    /// <summary>None that has ended and is about to go: whoever got it would ask for another one, and get it again.</summary>
    public MachineTunnel? Find(string machine) => _open.GetValueOrDefault(machine) is { Ended.IsCancellationRequested: false } tunnel ? tunnel : null;

    /// <summary>Completes when a machine comes or goes after this call.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Has the machine until its connection ends. If it dials again before its old connection is known to be dead, the new one takes its place.</summary>
    public async Task HoldAsync(Machine machine, Stream stream, CancellationToken aborted)
    {
        using var tunnel = new MachineTunnel(machine, stream, () => Gateways, time);
        await using var end = aborted.UnsafeRegister(static tunnel => ((MachineTunnel)tunnel!).Close(), tunnel);
        MachineTunnel? old = null;
        _open.AddOrUpdate(machine.Name, tunnel, (_, before) =>
        {
            old = before;
            return tunnel;
        });
        old?.Close();
        Check(tunnel);   // it may have been revoked since it was let in
        LogDialled(machine.Name);
        Tell();
        var reason = await tunnel.RunAsync();
        _open.TryRemove(new(machine.Name, tunnel));
        Tell();
        LogGone(machine.Name, reason);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var revision = node.Revision; ; revision = await node.WaitForChangeAsync(revision, stoppingToken))
            foreach (var tunnel in _open.Values)
                Check(tunnel);
    }

    private void Check(MachineTunnel tunnel)
    {
        // Other experts need another look at what it may say; it dials again at once.
        if (node.Configuration?.FindMachine(tunnel.Machine.Name) is not { } machine || !machine.Equals(tunnel.Machine))
            tunnel.Close();
    }

    private void Tell() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    [LoggerMessage(LogLevel.Information, "The machine {Machine} has connected")]
    private partial void LogDialled(string machine);

    [LoggerMessage(LogLevel.Information, "The machine {Machine} has disconnected: {Reason}")]
    private partial void LogGone(string machine, string reason);
}
