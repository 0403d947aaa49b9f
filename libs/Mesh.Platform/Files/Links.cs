namespace Mesh.Platform.Files;

/// <summary>Symbolic links. .NET follows only those in the last part of a path.</summary>
public static class Links
{
    private const int MaxLinks = 40;

    /// <summary>With every link followed. A loop of links gives a path where nothing is.</summary>
    public static string RealPath(string path)
    {
        var links = 0;
        return Follow(path);

        string Follow(string full)
        {
            if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(full)) is not { } parent)
                return full;
            var folder = Follow(parent);
            var here = Path.Combine(folder, Path.GetFileName(Path.TrimEndingDirectorySeparator(full)));
            return new FileInfo(here).LinkTarget is not { } target ? here
                : ++links > MaxLinks ? Path.Combine(here, "loop") : Follow(Path.GetFullPath(target, folder));
        }
    }
}
