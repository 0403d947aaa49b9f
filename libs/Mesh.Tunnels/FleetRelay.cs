using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Governance.Http;
using Mesh.Runner;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Tunnels;

/// <summary>The runners of the fleets' workers that have dialled this gateway. A worker is cut off as soon as its key no longer holds.</summary>
/// <param name="changes">Tells routers of workers that come, go or change.</param>
public sealed partial class FleetRelay(MachineFeed changes, IMeshNode node, DeletionRelay deletions, TimeProvider time, ILogger<FleetRelay> log)
    : BackgroundService, IModelRunner
{
    /// <summary>For a batch of texts or the hash of a large file, which may wait for a load too.</summary>
    private static readonly TimeSpan WorkTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A router that has not heard of a departure by then has given this gateway up, and reads its list anew.</summary>
    private static readonly TimeSpan DepartureMemory = TimeSpan.FromMinutes(10);

    private readonly Dictionary<string, FleetTunnel> _byTag = [];

    public bool IsFull
    {
        get
        {
            lock (_byTag)
                return _byTag.Count >= WorkerActorContract.MaxWorkers;
        }
    }

    /// <summary>Null: the replica's worker is not connected.</summary>
    public FleetTunnel? Find(ExpertId replica)
    {
        lock (_byTag)
            return _byTag.GetValueOrDefault(FleetWorker.TagIn(replica)) is { Ended.IsCancellationRequested: false } tunnel ? tunnel : null;
    }

    /// <summary>Has the worker until its connection ends. If it dials again before the old one is known to be dead, the new one takes its place.</summary>
    /// <inheritdoc cref="FleetTunnel" path="/param"/>
    public async Task HoldAsync(FleetWorker worker, Func<bool> isAdmitted, Stream stream, CancellationToken aborted)
    {
        using var tunnel = new FleetTunnel(worker, isAdmitted, stream, time);
        await using var end = aborted.Register(tunnel.Close);
        FleetTunnel? old;
        lock (_byTag)
            (old, _byTag[worker.Tag]) = (_byTag.GetValueOrDefault(worker.Tag), tunnel);
        old?.Close();
        // Its key may have been revoked since it was let in.
        if (!tunnel.IsAdmitted)
            tunnel.Close();
        LogDialled(worker.Name);
        _ = deletions.FollowAsync(tunnel);
        var reason = await tunnel.RunAsync(() => Tell(tunnel, isConnected: true));
        Tell(tunnel, isConnected: false);
        LogGone(worker.Name, reason);
    }

    public async Task<ExpertStatus> WantAsync(Wanted wanted, ExpertSpec spec)
    {
        // Another router may reach the replica through the other gateway, so it stays when only its actor goes.
        if (wanted == Wanted.Elsewhere || (wanted is Wanted.Gone or Wanted.Rejected && Find(spec.Id) is null))
            return new() { Id = spec.Id, State = ExpertState.Unknown };
        try
        {
            if (Find(spec.Id) is { } tunnel)
                return await tunnel.WantAsync(wanted, spec);
        }
        catch (InvalidOperationException) when (Find(spec.Id) is null)
        {
            // Workers leave all the time, so that is a state and no fault.
        }
        return new() { Id = spec.Id, State = ExpertState.Unreachable, Reason = "Its worker is not connected to this gateway." };
    }

    public async Task<byte[]> EmbedAsync(ExpertSpec spec, byte[] texts) => (await CallAsync(spec, new RunnerCall.Embed(new(spec.Id), texts))).Bytes!;

    public async Task<string> IdentifyAsync(ExpertSpec spec) => (await CallAsync(spec, new RunnerCall.Identify(new(spec.Id)))).Hash!;

    public async Task<string> DigestAsync(ExpertSpec spec) => (await CallAsync(spec, new RunnerCall.Digest(new(spec.Id)))).Hash!;

    public async Task<byte[]> TokenizerAsync(ExpertSpec spec, int offset) => (await CallAsync(spec, new RunnerCall.Tokenizer(new(spec.Id), offset))).Bytes!;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var revision = node.Revision; ; revision = await node.WaitForChangeAsync(revision, stoppingToken))
        {
            FleetTunnel[] all;
            lock (_byTag)
                all = [.. _byTag.Values];
            foreach (var tunnel in all.Where(tunnel => !tunnel.IsAdmitted))
                tunnel.Close();
        }
    }

    private Task<RunnerReply> CallAsync(ExpertSpec spec, RunnerCall call) =>
        Find(spec.Id)?.CallAsync(call, WorkTimeout) ?? throw new InvalidOperationException($"The worker of '{spec.Id}' is not connected to this gateway.");

    private void Tell(FleetTunnel tunnel, bool isConnected)
    {
        lock (_byTag)
        {
            if (_byTag.GetValueOrDefault(tunnel.Worker.Tag) != tunnel)
                return;
            changes.Add(tunnel.Worker.Name, isConnected);
            if (isConnected)
                return;
            _byTag.Remove(tunnel.Worker.Tag);
        }
        _ = Task.Delay(DepartureMemory, time).ContinueWith(_ => changes.ForgetIfGone(tunnel.Worker.Name), TaskScheduler.Default);
    }

    [LoggerMessage(LogLevel.Information, "The worker {Worker} has connected")]
    private partial void LogDialled(string worker);

    [LoggerMessage(LogLevel.Information, "The worker {Worker} has disconnected: {Reason}")]
    private partial void LogGone(string worker, string reason);
}
