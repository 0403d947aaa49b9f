using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Mesh.Gateway;

/// <summary>Gets the files that the mesh has lost back from the trusted machines at this gateway. The router sees them appear, and loads them.</summary>
internal sealed partial class FileRecovery(
    MachineTunnels tunnels, RouterCalls router, ModelRoots roots, FileHashes hashes, IMeshNode node, NodeSleep sleep, TimeProvider time,
    ILogger<FileRecovery> log) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5), PieceTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MinFailurePause = TimeSpan.FromSeconds(15), MaxFailurePause = TimeSpan.FromHours(1);

    /// <summary>By the machine's replica. A machine that sends wrong bytes must not be asked for gigabytes again and again.</summary>
    private readonly Dictionary<ExpertId, (long Time, TimeSpan Pause)> _failures = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await sleep.Awake.WaitAsync(stoppingToken);
            await Task.Delay(PollInterval, time, stoppingToken);
            if (node.IsHalted || !Copies().Any())
                continue;
            foreach (var lost in (await router.AskAsync<MeshNeeds>(NeedsContract.Needs, stoppingToken))?.Lost ?? [])
                if (Copies().FirstOrDefault(copy => copy.Digest == lost.Digest && MayAsk(copy.Replica)) is { Tunnel: not null } found)
                    await RecoverAsync(lost, found.Tunnel, found.Replica, stoppingToken);
        }
    }

    private IEnumerable<(MachineTunnel Tunnel, ExpertId Replica, string Digest)> Copies() =>
        from tunnel in tunnels.Names.Select(tunnels.Find)
        where tunnel is { Machine.Own: true }
        from expert in tunnel.Experts
        where expert.Model?.Digest is not null
        select (tunnel, expert.Id, expert.Model!.Digest!);

    private bool MayAsk(ExpertId replica) => !_failures.TryGetValue(replica, out var last) || time.GetElapsedTime(last.Time) >= last.Pause;

    private async Task RecoverAsync(LostModel lost, MachineTunnel tunnel, ExpertId replica, CancellationToken cancellationToken)
    {
        var machine = tunnel.Machine.Name;
        var files = new LostFiles(lost, roots, hashes, AskAsync) { OnFetching = path => LogFetching(path, machine) };
        try
        {
            if (!await files.FetchAsync(cancellationToken))
                return;
            _failures.Remove(replica);
            LogFetched(lost.Spec.Id, machine);
            sleep.Wake();
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or IOException or JsonException
            or InvalidDataException or UnauthorizedAccessException or OperationCanceledException or ObjectDisposedException)
        {
            // The machine has left, or the mesh is halted. The rest is fetched when that is over.
            if (tunnel.Ended.IsCancellationRequested || node.IsHalted)
                return;
            var pause = _failures.TryGetValue(replica, out var last) ? last.Pause * 2 : MinFailurePause;
            _failures[replica] = (time.GetTimestamp(), pause < MaxFailurePause ? pause : MaxFailurePause);
            LogFailed(lost.Spec.Id, machine, fault.Message);
        }

        Task<byte[]> AskAsync(string path, CancellationToken token) =>
            node.IsHalted ? throw new OperationCanceledException() : tunnel.AskAsync($"/experts/{replica}/{path}", null, PieceTimeout, token);
    }

    [LoggerMessage(LogLevel.Warning, "{Path} is missing, and is being fetched from the machine {Machine}")]
    private partial void LogFetching(string path, string machine);

    [LoggerMessage(LogLevel.Information, "Fetched the files of {Expert} from the machine {Machine}")]
    private partial void LogFetched(ExpertId expert, string machine);

    [LoggerMessage(LogLevel.Warning, "Failed to fetch the files of {Expert} from the machine {Machine}, will retry: {Reason}")]
    private partial void LogFailed(ExpertId expert, string machine, string reason);
}
