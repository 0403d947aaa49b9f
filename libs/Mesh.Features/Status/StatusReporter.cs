using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Ledger.Leases;
using Mesh.Platform.Status;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Mesh.Features.Status;

/// <summary>Prints a <see cref="StatusLine"/> for each change of the experts and the mesh.</summary>
public sealed class StatusReporter(
    ExpertDirectory experts, ModelDirectory models, ExpertViews views, PhaseHealth phase, IPoolRules rules, IMeshNode node, IOptions<GovernanceOptions> governance,
    ServiceOutput output, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The more replicas there are, the more rarely they are looked at, so the cost stays the same. A halt or a lost lease is told at once.</summary>
    private static readonly TimeSpan PausePerReplica = TimeSpan.FromMilliseconds(2);

    private Dictionary<string, StatusLine> _reported = [];
    private StatusLine? _reportedMesh;
    private string? _modelFault;

    private (bool IsHalted, bool MaySpeak, bool IsReadOnly) Standing =>
        (node.IsHalted, node.MaySpeak, governance.Value.Enabled && node.Lease is LeaseState.None or LeaseState.Lost);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var (change, revision, standing) = (rules.WaitForChangeAsync(stoppingToken), node.Revision, Standing);
            await ReportAsync(stoppingToken);
            using var pause = new CancellationTokenSource(MinPause + PausePerReplica * _reported.Count, time);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(pause.Token, stoppingToken);
            for (; standing == Standing && !stop.IsCancellationRequested; revision = node.Revision)
                await ((Task)node.WaitForChangeAsync(revision, stop.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await change;
            stoppingToken.ThrowIfCancellationRequested();
        }
    }

    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        // Until the store is read, nobody knows whether the bundled models are needed.
        var shown = experts.Now.Wanted is { IsDeferred: true, Bundled.IsEmpty: false } ? [] : experts.ListWithServers().Where(views.IsShown);
        var now = shown.Select(LineOf).DistinctBy(line => line.Expert).ToDictionary(line => line.Expert!);
        StatusLine[] changes =
        [
            .. now.Values.Where(line => IsNews(line, _reported.GetValueOrDefault(line.Expert!))),
            .. _reported.Keys.Where(expert => !now.ContainsKey(expert)).Select(expert => new StatusLine(expert, "removed")),
        ];
        var isAnyReady = now.Values.Any(line => line.State is "ready" or "unloaded");
        if (changes.Length > 0)
            _modelFault = isAnyReady ? await ModelFaultAsync(cancellationToken) : null;
        var (isHalted, maySpeak, isReadOnly) = Standing;
        var state = isHalted ? "halted" : !maySpeak ? "paused" : isAnyReady && _modelFault is null ? "ready" : "waiting";
        var mesh = new StatusLine(null, state, _modelFault) { IsReadOnly = isReadOnly, Degraded = phase.Shortage };
        if (changes.Length > 0 || mesh != _reportedMesh)
            foreach (var line in changes.Append(mesh))
                output.WriteLine($"{line}");
        (_reported, _reportedMesh) = (now, mesh);
    }

    /// <summary>The reason of a download counts its bytes.</summary>
    private static bool IsNews(StatusLine line, StatusLine? last) => last is null || line != (line.State == "downloading" ? last with { Reason = line.Reason } : last);

    private StatusLine LineOf(ExpertStatus status)
    {
        var (state, reason) = views.StateOf(status);
        // The start waits for a server's first list, and for no server that is away.
        if (experts.SpecOf(status.Id) is { Source.Kind: SourceKind.Server, ListedBy: null })
            state = state == "away" ? "refused" : state == "connected" && experts.Now.IsListing ? "loading" : state;
        var offload = ExpertViews.IsLoaded(status) ? status.Model?.Offload : null;
        var name = experts.ReadableIdOf(status.Id);
        return new(name, state == "loading" && status.IsDownloading ? "downloading" : state == "refused" && status.MissingBytes > 0 ? "waiting" : state, reason)
        {
            Percent = state == "loading" ? (int)(status.Progress * 100) : 0,
            Libraries = state == "loading" && status.IsDownloading ? status.Download!.Libraries : null,
            IsRemote = views.MachineOf(status.Id) is not null || status.IsAway,
            Note = views.NoteOf(status),
            Gpu = offload?.GpuLayers > 0 ? offload.Device : null,
            DeviceReason = offload?.Reason, // with its paths
        };
    }

    /// <summary>Takes the first step of every request, which also loads the tokenizer. A whole request would count in the metrics and in what the mesh learns from.</summary>
    private async Task<string?> ModelFaultAsync(CancellationToken cancellationToken)
    {
        var ready = models.Ready.Where(peer => views.StateOf(new() { Id = peer.Replica.Name, State = ExpertState.Ready }).State == "ready").MinBy(peer => !peer.Writes);
        try
        {
            using var lease = ready is null ? null : await models.LeaseAsync(ready.Replica.Name.Value, new(ModelUse.Inspect, Waits: false), cancellationToken);
            return null;
        }
        catch (NotReadyException)
        {
            // It has just been unloaded.
            return null;
        }
        catch (ApiException fault)
        {
            return fault.Message;
        }
    }
}
