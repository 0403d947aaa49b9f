using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Pools.Retries;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Mesh.Workers;

/// <summary>
/// For <c>Mesh:Models=workers:</c>. Asks a worker for the catalogue until one answers, and again when the workers have been started with other settings: in a
/// rolling update, the first answer may be an old worker's. It also asks again when their files have changed.
/// </summary>
/// <param name="use">Gets each catalogue, and whether it is the first of a deployment.</param>
public sealed partial class WorkerCatalogue(
    Func<Catalogue, bool, CancellationToken, Task> use, GateSource gate, IConfiguration configuration, IOptions<RegistryOptions> options, TimeProvider time,
    ILogger<WorkerCatalogue> log) : BackgroundService
{
    /// <summary>Router, workers and sidecars start side by side: for this long, silence is no news.</summary>
    private static readonly TimeSpan StartGrace = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(2);

    private readonly long _started = time.GetTimestamp();
    private string? _settings, _logged;

    private TimeSpan Interval => options.Value.WatchInterval * 5;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var sidecar = new SidecarHttp(configuration);
        await Backoff.UntilAsync(() => TryAsync(sidecar, stoppingToken), options.Value.MaxRetryDelay, time, stoppingToken);
        while (true)
        {
            await Task.Delay(Interval, time, stoppingToken);
            await TryAsync(sidecar, stoppingToken);
        }
    }

    private async Task<bool> TryAsync(SidecarHttp sidecar, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ReadTimeout, time, cancellationToken);
        SentCatalogue sent;
        try
        {
            if (_settings is not null && await CallAsync<string>(sidecar, CatalogueActorContract.Settings, null, deadline.Token) == _settings)
                return true;
            sent = SentCatalogue.Parse(await FilePiece.ReceiveAsync(
                (offset, token) => CallAsync<byte[]>(sidecar, CatalogueActorContract.Read, offset, token), deadline.Token));
            if (sent.Fault is { } fault)
                throw new InvalidDataException(fault);
            gate.Receive(sent.GateFile, sent.Gate);
        }
        catch (Exception fault) when (fault is InvalidDataException or JsonException)
        {
            return Failed(fault.Message);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // Once there is a catalogue, the experts' own states tell of missing workers.
            return _settings is null && time.GetElapsedTime(_started) > StartGrace && Failed("No worker answers.");
        }
        await use(sent.ToCatalogue(), _settings is null || !SentCatalogue.IsSameDeployment(_settings, sent.Settings), cancellationToken);
        (_settings, _logged) = (sent.Settings, null);
        return true;
    }

    private bool Failed(string reason)
    {
        if (reason != _logged)
            LogFailed(_logged = reason);
        return false;
    }

    private async Task<T> CallAsync<T>(SidecarHttp sidecar, string method, int? argument, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(options.Value.CallTimeout, time, cancellationToken);
        var path = $"actors/{CatalogueActorContract.ActorType}/{CatalogueActorContract.Id}/method/{method}";
        var answer = await sidecar.SendAsync(HttpMethod.Post, path, argument is null ? null : JsonSerializer.SerializeToUtf8Bytes(argument), deadline.Token);
        return JsonSerializer.Deserialize<T>(answer) ?? throw new JsonException("The worker's answer is empty.");
    }

    [LoggerMessage(LogLevel.Warning, "Failed to get the list of models from the workers, will retry: {Reason}")]
    private partial void LogFailed(string reason);
}
