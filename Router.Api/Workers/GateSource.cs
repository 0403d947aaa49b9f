using Mesh.Contracts.Settings;
using Mesh.Ensemble.Gating;
using Mesh.Platform.Files;

namespace Router.Api.Workers;

/// <summary>The trained gate that <c>Mesh:GateFile</c> names, read once at start; none when the setting is absent.</summary>
internal sealed class GateSource
{
    public const string Setting = "Mesh:GateFile";

    /// <exception cref="SettingException">The file cannot be used; the message says why.</exception>
    public GateSource(IConfiguration configuration)
    {
        if (configuration[Setting] is not { Length: > 0 } path)
            return;
        try
        {
            Model = GateModel.Load(Path.GetFullPath(path), TextFile.Read);
        }
        catch (InvalidDataException fault)
        {
            throw new SettingException($"Mesh__GateFile: {fault.Message}", fault);
        }
    }

    public GateModel? Model { get; }
}
