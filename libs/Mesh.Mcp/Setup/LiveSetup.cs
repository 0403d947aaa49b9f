using Mesh.Platform.Files;

namespace Mesh.Mcp.Setup;

/// <summary>The settings together with the file, which is read again when it changes. Where both have a name, the settings count.</summary>
/// <param name="onFault">Told once about each version of the file that cannot be used. Its servers are then left out.</param>
public sealed class LiveSetup(ToolSetup settings, SetupFile? file, Action<string> onFault)
{
    private readonly Lock _lock = new();
    private FileVersion? _version;
    private ToolSetup _setup = new();

    /// <summary>Null: there are only the settings.</summary>
    public SetupFile? File => file;

    /// <summary>Whether the last reading of the file failed.</summary>
    public bool IsDamaged { get; private set; }

    public ToolSetup Read()
    {
        if (file is null)
            return settings;
        lock (_lock)
        {
            var version = FileVersion.Of(file.Path);
            if (version == _version)
                return _setup;
            try
            {
                var stored = version.Length < 0 ? new() : file.Read();
                var servers = settings.Servers.Concat(stored.Servers).DistinctBy(server => server.Key).ToDictionary();
                (_setup, IsDamaged) = (new() { Servers = servers, Search = settings.Search ?? stored.Search }, false);
            }
            catch (Exception fault) when (fault is InvalidDataException or IOException)
            {
                (_setup, IsDamaged) = (settings, true);
                onFault(fault.Message);
            }
            _version = version;
            return _setup;
        }
    }
}
