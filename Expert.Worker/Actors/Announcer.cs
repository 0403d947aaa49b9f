using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Expert.Worker.Actors;

/// <summary>Keeps this worker in the list of workers: often at first, when the list moves with every worker that comes up, and whenever its experts change.</summary>
internal sealed partial class Announcer(
    OwnProfile profile, ExpertOwners owners, ModelRunner experts, SidecarHttp sidecar, IConfiguration configuration,
    IOptions<WorkerOptions> options, NodeSleep sleep, TimeProvider time, ILogger<Announcer> log) : BackgroundService
{
    private const string Path = $"actors/{WorkerActorContract.ActorType}/{WorkerActorContract.Id}/method/{WorkerActorContract.Announce}";
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(250), MaxRetryPause = TimeSpan.FromSeconds(2), CallTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Workers that are alike must not look different just because one finds its hardware a moment later.</summary>
    private static readonly TimeSpan HardwareGrace = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!options.Value.HostsExperts || (configuration["DAPR_HTTP_ENDPOINT"] ?? configuration["DAPR_HTTP_PORT"]) is null)
            return;
        await ((Task)profile.Found).WaitAsync(HardwareGrace, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        for (var (pause, wasHeard) = (MinPause, false); ;)
        {
            var changed = profile.Found.IsCompleted ? experts.Changed : profile.Found;
            var isHeard = await TryAsync(stoppingToken);
            var most = isHeard ? WorkerActorContract.AnnounceInterval : MaxRetryPause;
            (pause, wasHeard) = (isHeard != wasHeard ? MinPause : pause * 2 < most ? pause * 2 : most, isHeard);
            if (isHeard)
                await Task.WhenAny(changed, sleep.Awake).WaitAsync(stoppingToken);
            await Task.Delay(MinPause, time, stoppingToken);
            await changed.WaitAsync(pause - MinPause, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // The router reads the list only while the mesh is awake.
            if (changed.IsCompleted)
                sleep.Wake();
        }
    }

    private async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, time, cancellationToken);
        try
        {
            var body = JsonSerializer.SerializeToUtf8Bytes(await profile.ReadAsync(owners.Experts), JsonSerializerOptions.Web);
            await sidecar.SendAsync(HttpMethod.Post, Path, body, deadline.Token);
            return true;
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            LogNotHeard(fault.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Debug, "Failed to announce this worker, will retry: {Reason}")]
    private partial void LogNotHeard(string reason);
}
