using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Gateway;
using Mesh.Governance.Http;
using Mesh.Runner;
using ServiceDefaults;

namespace Expert.Worker.Actors;

/// <summary>Keeps this gateway in the list of gateways: often at first, when the list moves with every gateway that comes up.</summary>
internal sealed partial class GatewayAnnouncer(
    GatewayListener listener, WorkerIdentity identity, SidecarHttp sidecar, NodeSleep sleep, TimeProvider time, ILogger<GatewayAnnouncer> log) : BackgroundService
{
    private const string Path = $"actors/{GatewayActorContract.ActorType}/{GatewayActorContract.Id}/method/{GatewayActorContract.Announce}";
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(500), CallTimeout = TimeSpan.FromSeconds(3);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var pause = MinPause; ;)
        {
            await listener.WaitUntilOpenAsync(stoppingToken);
            pause = !await TryAsync(stoppingToken) ? MinPause : pause * 2 < GatewayActorContract.AnnounceInterval ? pause * 2 : GatewayActorContract.AnnounceInterval;
            await sleep.Awake.WaitAsync(stoppingToken);
            await Task.Delay(pause, time, stoppingToken);
        }
    }

    private async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, time, cancellationToken);
        try
        {
            await sidecar.SendAsync(HttpMethod.Post, Path, JsonSerializer.SerializeToUtf8Bytes(identity.Key), deadline.Token);
            return true;
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            LogNotHeard(fault.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Debug, "Failed to announce this gateway, will retry: {Reason}")]
    private partial void LogNotHeard(string reason);
}
