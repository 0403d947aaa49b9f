using Mesh.Platform.Files;

namespace Mesh.Hosting.Backups;

/// <summary>Holds unencrypted copies for a moment. It lies in the data folder, so that a crash leaves no secret anywhere else.</summary>
internal sealed class WorkFolder : IDisposable
{
    private readonly FileStream _lock;
    private readonly string _folder;

    public WorkFolder(string data)
    {
        _lock = FileLock.TryTake(Path.Combine(data, "backup.lock"))
            ?? throw new ToolException(ExitCode.Refused, $"Another backup or restore is using {data}.");
        _folder = Path.Combine(data, "backup.tmp");
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
        OwnerOnly.MakeFolder(_folder);
    }

    public string PathOf(string name) => Path.Combine(_folder, name);

    public void Dispose()
    {
        using (_lock)
            Directory.Delete(_folder, recursive: true);
    }
}
