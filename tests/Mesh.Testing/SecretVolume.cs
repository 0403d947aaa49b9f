namespace Mesh.Testing;

/// <summary>A folder as Kubernetes mounts a Secret: each file is a link through the link <c>..data</c>. All files have one date.</summary>
public sealed class SecretVolume : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private int _updates;

    /// <summary>The link to the folder that has the files now.</summary>
    public string Data => PathOf("..data");

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <summary>Swaps the folder. The link of a file that is left out leads nowhere.</summary>
    public void Update(params (string Name, string Text)[] files)
    {
        var folder = Directory.CreateDirectory(PathOf($"..{++_updates}"));
        foreach (var (name, text) in files)
        {
            File.SetLastWriteTimeUtc(_folder.Write(Path.Combine(folder.Name, name), text), DateTime.UnixEpoch);
            if (!Path.Exists(PathOf(name)))
                File.CreateSymbolicLink(PathOf(name), Path.Combine("..data", name));
        }
        if (_updates > 1)
            Directory.Delete(Data);
        Directory.CreateSymbolicLink(Data, folder.Name);
    }

    public void Dispose() => _folder.Dispose();
}
