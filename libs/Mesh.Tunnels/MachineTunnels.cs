using System.Collections.Concurrent;
using Mesh.Governance.Http;
using Mesh.Governance.Members;

namespace Mesh.Tunnels;

/// <summary>The machines that have dialled this gateway. One that people revoke is cut off as soon as the configuration says so.</summary>
public sealed partial class MachineTunnels(IMeshNode node, DeletionRelay deletions, TimeProvider time, ILogger<MachineTunnels> log)
    : BackgroundService, ITunnelHost
{
    /// <summary>The more machines there are, the more rarely an idle one is checked: all together cost about the same.</summary>
    private const double WaitSecondsPerMachine = 0.5, MinWaitSeconds = 2, MaxWaitSeconds = 120, MinTimeoutSeconds = 5, MaxTimeoutSeconds = 15;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, MachineTunnel> _open = [];
    private volatile MeshNews _news = new(null, ActsSnapshot.None, 1);
    private volatile int _count;

    public IReadOnlyList<string> Names => [.. _open.Keys];

    /// <summary>Machines that come and go.</summary>
    public MachineFeed Arrivals { get; } = new();

    /// <summary>Those, and machines whose experts change.</summary>
    public MachineFeed Changes { get; } = new();

    public IReadOnlyList<string> Gateways { get; set; } = [];

    public MeshNews News => _news;

    public TimeSpan IdleWait => TimeSpan.FromSeconds(Math.Clamp(_count * WaitSecondsPerMachine, MinWaitSeconds, MaxWaitSeconds));

    /// <summary>Longer in a large mesh, where thousands may connect at once.</summary>
    public TimeSpan Timeout => TimeSpan.FromSeconds(Math.Clamp(IdleWait.TotalSeconds / 3, MinTimeoutSeconds, MaxTimeoutSeconds));

    /// <summary>None that has ended and is about to go: whoever got it would ask for another one, and get it again.</summary>
    public MachineTunnel? Find(string machine) => _open.GetValueOrDefault(machine) is { Ended.IsCancellationRequested: false } tunnel ? tunnel : null;

    /// <summary>Has the machine until its connection ends. If it dials again before its old connection is known to be dead, the new one takes its place.</summary>
    public async Task HoldAsync(Machine machine, Stream stream, CancellationToken aborted)
    {
        using var tunnel = new MachineTunnel(machine, stream, this, time);
        await using var end = aborted.UnsafeRegister(static tunnel => ((MachineTunnel)tunnel!).Close(), tunnel);
        MachineTunnel? old;
        lock (_gate)
        {
            if (!_open.TryGetValue(machine.Name, out old))
                _count++;
            _open[machine.Name] = tunnel;
        }
        old?.Close();
        Check(tunnel);   // it may have been revoked since it was let in
        LogDialled(machine.Name);
        _ = deletions.FollowAsync(tunnel);
        var reason = await tunnel.RunAsync();
        lock (_gate)
            if (_open.TryRemove(new(machine.Name, tunnel)))
            {
                _count--;
                Arrivals.Add(machine.Name, isConnected: false);
                Changes.Add(machine.Name, isConnected: false);
            }
        LogGone(machine.Name, reason);
    }

    void ITunnelHost.OnChanged(MachineTunnel tunnel, bool isFirst)
    {
        lock (_gate)
        {
            if (Find(tunnel.Machine.Name) != tunnel)
                return;
            if (isFirst)
                Arrivals.Add(tunnel.Machine.Name, isConnected: true);
            Changes.Add(tunnel.Machine.Name, isConnected: true);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(FollowNodeAsync(stoppingToken), FollowHeadsAsync(stoppingToken));

    private async Task FollowNodeAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<Machine>? seen = null;
        for (var revision = node.Revision; ; revision = await node.WaitForChangeAsync(revision, cancellationToken))
        {
            Publish(null);
            var before = seen;
            seen = node.Configuration?.Machines;
            if (seen is MachineRoster now && before is MachineRoster earlier && now.Extends(earlier))
                continue;   // joins cut nobody off
            foreach (var (_, tunnel) in _open)
                Check(tunnel);
        }
    }

    private async Task FollowHeadsAsync(CancellationToken cancellationToken)
    {
        for (string? head = null; ;)
            Publish(head = await node.WaitForHeadAsync(head, cancellationToken));
    }

    /// <param name="head">Null: the same as before.</param>
    private void Publish(string? head)
    {
        bool areActsNew;
        lock (_gate)
        {
            var (old, acts) = (_news, node.Acts);
            areActsNew = !acts.Halts.SequenceEqual(old.Acts.Halts) || !acts.Resumes.SequenceEqual(old.Acts.Resumes);
            if (head is null && !areActsNew)
                return;
            _news = new(head ?? old.Head, areActsNew ? acts : old.Acts, node.Configuration?.Version ?? 1);
            old.Outdate();
        }
        if (areActsNew)
            foreach (var (_, tunnel) in _open)
                tunnel.Lease.Wake();
    }

    private void Check(MachineTunnel tunnel)
    {
        if (node.Configuration?.FindMachine(tunnel.Machine.Name) is not { } machine || !machine.Equals(tunnel.Machine with { Experts = machine.Experts }))
            tunnel.Close();
        else if (!machine.Equals(tunnel.Machine))
            _ = tunnel.ChangeAsync(machine);
    }

    [LoggerMessage(LogLevel.Information, "The machine {Machine} has connected")]
    private partial void LogDialled(string machine);

    [LoggerMessage(LogLevel.Information, "The machine {Machine} has disconnected: {Reason}")]
    private partial void LogGone(string machine, string reason);
}
