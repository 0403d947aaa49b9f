using Dapr.Actors;
using Dapr.Actors.Runtime;
using Expert.Worker.Experts;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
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
internal sealed class CatalogueActor(ActorHost host, IConfiguration configuration, IHostEnvironment environment, IOptions<WorkerOptions> options, TimeProvider time)
    : Actor(host), ICatalogueActor
{
    private readonly string _models = configuration["Mesh:Models"] ?? "", _gate = configuration["Mesh:GateFile"] ?? "";
    private Task<byte[]>? _reading;
    private byte[]? _read;

    private string Settings => $"{_models}\n{_gate}";

    public Task<string> SettingsAsync() => Task.FromResult(Settings);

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
            var catalogue = _models.Length > 0 ? ModelCatalog.ReadAll(_models, environment.ContentRootPath) : Catalogue.Empty;
            return SentCatalogue.Of(Settings, catalogue) with { GateFile = _gate, Gate = ReadGate() };
        }
        catch (CatalogException fault)
        {
            return SentCatalogue.Of(Settings, Catalogue.Empty) with { Fault = fault.Message };
        }
    }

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
