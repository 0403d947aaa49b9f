using Mesh.Contracts.Settings;
using Mesh.Ensemble.Gating;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;

namespace Mesh.Workers;

/// <summary>
/// The trained gate that <c>Mesh:GateFile</c> names, read once at start; none when the setting is absent. It usually lies beside the models, so a router
/// without them gets it from the workers.
/// </summary>
public sealed class GateSource
{
    public const string Setting = "Mesh:GateFile";

    private readonly string? _awaited;
    private volatile GateModel? _model;

    /// <exception cref="SettingException">The file cannot be used; the message says why.</exception>
    public GateSource(IConfiguration configuration)
    {
        if (configuration[Setting] is not { Length: > 0 } path)
            return;
        try
        {
            if (ModelName.IsOfWorkers(configuration["Mesh:Models"]) && !File.Exists(path))
                _awaited = path;
            else
                _model = GateModel.Load(Path.GetFullPath(path), TextFile.Read);
        }
        catch (InvalidDataException fault)
        {
            throw new SettingException($"Mesh__GateFile: {fault.Message}", fault);
        }
    }

    public GateModel? Model => _model;

    /// <summary>Takes a worker's gate, if this router waits for one.</summary>
    /// <param name="path">The worker's own setting.</param>
    /// <param name="text">Null where the worker cannot read the file.</param>
    /// <exception cref="InvalidDataException">It is not the gate that this router's setting names, or no gate.</exception>
    public void Receive(string? path, string? text)
    {
        if (_awaited is null || _model is not null)
            return;
        if (path != _awaited)
            throw new InvalidDataException($"Mesh__GateFile: '{_awaited}' is not on the router, and the workers' setting is '{path}'. Give both the same value.");
        if (text is null)
            throw new InvalidDataException($"Mesh__GateFile: '{_awaited}' is not on the router, and the workers cannot read it either.");
        _model = GateModel.Load(_awaited, (_, _) => text);
    }
}
