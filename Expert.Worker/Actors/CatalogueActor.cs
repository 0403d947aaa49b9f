using System.Security.Cryptography;
using Dapr.Actors;
using Dapr.Actors.Runtime;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Actors;

/// <summary>The methods of <see cref="CatalogueActorContract"/>; Dapr finds them by name.</summary>
public interface ICatalogueActor : IActor
{
    /// <inheritdoc cref="CatalogueActorContract.Settings"/>
    Task<string> SettingsAsync();

    /// <inheritdoc cref="CatalogueActorContract.Read"/>
    Task<byte[]> ReadAsync(int offset);
}

/// <summary>Sends what this worker's own settings name. A caller names no file.</summary>
[Actor(TypeName = CatalogueActorContract.ActorType)]
internal sealed partial class CatalogueActor(ActorHost host, IConfiguration configuration, IHostEnvironment environment, IOptions<WorkerOptions> options, TimeProvider time)
    : Actor(host), ICatalogueActor, IDisposable
{
    private readonly string _models = configuration["Mesh:Models"] ?? "", _gate = configuration["Mesh:GateFile"] ?? "";
    private Task<byte[]>? _reading;
    private byte[]? _read;
    private readonly CancellationTokenSource _stop = new();
    private volatile Catalogue? _current;

    private string Settings => $"{_models}\n{_gate}";

    public Task<string> SettingsAsync() => Task.FromResult(_current is { } catalogue ? Stamped(catalogue).Settings : Settings);

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    public async Task<byte[]> ReadAsync(int offset)
    {
        if (offset == 0 || _read is null)
        {
            // A large folder takes longer than a turn may.
            var reading = _reading ??= Task.Run(() => Read().ToJson());
            await ((Task)reading).WaitAsync(options.Value.StepTurn, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!reading.IsCompleted)
                return [];
            _reading = null;
            _read = await reading;
        }
        return FilePiece.At(_read, offset);
    }

    private SentCatalogue Read()
    {
        try
        {
            if (_current is null && _models.Length > 0)
                _ = FollowAsync(_current = ModelCatalog.ReadAll(_models, environment.ContentRootPath));
            return (_current is { } catalogue ? Stamped(catalogue) : SentCatalogue.Of(Settings, Catalogue.Empty)) with { GateFile = _gate, Gate = ReadGate() };
        }
        catch (CatalogException fault)
        {
            return SentCatalogue.Of(Settings, Catalogue.Empty) with { Fault = fault.Message };
        }
    }

    private Task FollowAsync(Catalogue first) => Task.Run(async () =>
    {
        await foreach (var (catalogue, news) in new LiveCatalogue(_models, environment.ContentRootPath, time).ChangesAsync(first, _stop.Token))
        {
            _current = catalogue;
            foreach (var line in news)
                LogNews(Logger, line);
        }
    });

    private SentCatalogue Stamped(Catalogue catalogue)
    {
        var sent = SentCatalogue.Of(Settings, catalogue with { Stamps = catalogue.Experts.ToDictionary(spec => spec.Id.Value, spec => FileStamp.Of(spec).Id) });
        return sent with { Settings = $"{Settings}\n{Convert.ToHexStringLower(SHA256.HashData(sent.ToJson()))}" };
    }

    [LoggerMessage(LogLevel.Warning, "Mesh__Models: {Line}")]
    private static partial void LogNews(ILogger logger, string line);

    private string? ReadGate()
    {
        try
        {
            return _gate.Length > 0 ? TextFile.Read(_gate, FilePiece.MaxFileBytes / 2) : null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;   // the router may have the file itself
        }
    }
}
