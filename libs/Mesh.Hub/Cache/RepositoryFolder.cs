using Mesh.Hub.Names;

namespace Mesh.Hub.Cache;

/// <summary>A repository in the cache of Hugging Face's tools: <c>refs/main</c> names a commit, <c>snapshots/COMMIT</c> has its files, <c>blobs</c> their bytes.</summary>
internal sealed class RepositoryFolder(string cache, string repository)
{
    private const string Prefix = "models--";
    private const string Separator = "--";
    private const string Unfinished = ".incomplete";

    public string Folder { get; } = Path.Combine(cache, FolderName(repository));

    private string Blobs => Path.Combine(Folder, "blobs");

    private string Main => Path.Combine(Folder, "refs", "main");

    /// <summary>All repositories of a cache.</summary>
    public static IEnumerable<RepositoryFolder> In(string cache) => !Directory.Exists(cache) ? [] : Directory.EnumerateDirectories(cache, Prefix + "*")
        .Select(folder => Path.GetFileName(folder)[Prefix.Length..].Split(Separator)).Where(parts => parts.Length == 2)
        .Select(parts => new RepositoryFolder(cache, $"{parts[0]}/{parts[1]}")).OrderBy(r => r.Folder, StringComparer.Ordinal);

    /// <summary>The main branch's first, then the newest.</summary>
    public IReadOnlyList<Snapshot> Snapshots()
    {
        var all = new DirectoryInfo(Path.Combine(Folder, "snapshots"));
        var main = MainCommit();
        return !all.Exists ? [] :
            [.. all.EnumerateDirectories().OrderByDescending(s => s.Name == main).ThenByDescending(s => s.LastWriteTimeUtc).Select(s => new Snapshot(repository, s.FullName))];
    }

    public Snapshot SnapshotOf(string commit) => new(repository, Path.Combine(Folder, "snapshots", commit));

    public string Blob(string tag) => Path.Combine(Blobs, tag);

    public string Partial(string tag) => Blob(tag) + Unfinished;

    /// <summary>The same file that Hugging Face's tools lock.</summary>
    public string Lock(string tag) => Path.Combine(cache, ".locks", FolderName(repository), tag + ".lock");

    /// <summary>Gives a downloaded blob its place among the files of a commit.</summary>
    /// <param name="link">Makes a link at the first path to the second.</param>
    public void Place(Snapshot snapshot, string file, string tag, Func<string, string, FileSystemInfo>? link = null)
    {
        var path = snapshot.PathOf(file);
        if (Snapshot.Real(path) is not null)
            return;
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName;
        try
        {
            (link ?? File.CreateSymbolicLink)(path, Path.GetRelativePath(folder, Blob(tag)));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or PlatformNotSupportedException)
        {
            // Another process may have been first; else there is a link to nothing, or this is Windows, which gives links to developers alone.
            if (Snapshot.Real(path) is null)
                PlaceWithoutLink(path, Blob(tag));
        }
    }

    public void SetMain(string commit)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Main)!);
        // A name of its own: workers that waited for one download all get here at once.
        var unfinished = $"{Main}.{Guid.NewGuid():N}{Unfinished}";
        File.WriteAllText(unfinished, commit);
        File.Move(unfinished, Main, overwrite: true);
    }

    /// <summary>Deletes the files, the blobs that no other file needs, and what is empty then.</summary>
    /// <returns>How many bytes are free now.</returns>
    public long Remove(Snapshot snapshot, ModelFile model)
    {
        var real = model.Parts.Select(part => Snapshot.Real(snapshot.PathOf(part))).OfType<FileInfo>().DistinctBy(f => f.FullName).ToArray();
        foreach (var part in model.Parts)
            File.Delete(snapshot.PathOf(part));
        var needed = Needed();
        // A file that is no link is gone already.
        var unneeded = real.Where(f => !needed.Contains(f.FullName)).ToArray();
        var freed = unneeded.Sum(f => f.Length);
        foreach (var file in unneeded)
            file.Delete();
        if (!snapshot.Files().Any())
        {
            Directory.Delete(snapshot.Folder, recursive: true);
            if (MainCommit() == Path.GetFileName(snapshot.Folder))
                File.Delete(Main);
        }
        return freed + RemoveLeftovers();
    }

    /// <summary>Deletes what is left of downloads that nobody goes on with now, and the folder when it has no other file.</summary>
    /// <returns>How many bytes are free now.</returns>
    public long RemoveLeftovers()
    {
        var freed = 0L;
        foreach (var partial in Directory.Exists(Blobs) ? Directory.GetFiles(Blobs, "*" + Unfinished) : [])
        {
            using var held = LockFile.TryTake(Lock(Path.GetFileName(partial)[..^Unfinished.Length]));
            if (held is null)
                continue;
            freed += new FileInfo(partial).Length;
            File.Delete(partial);
        }
        if (Directory.Exists(Folder) && Needed().Count == 0 && (!Directory.Exists(Blobs) || Directory.GetFiles(Blobs).Length == 0))
            Directory.Delete(Folder, recursive: true);
        return freed;
    }

    /// <summary>A large file should not lie there twice. A copy that was broken off must not look like a model.</summary>
    private void PlaceWithoutLink(string path, string blob)
    {
        if (Needed().Contains(blob))
        {
            File.Copy(blob, path + Unfinished, overwrite: true);
            blob = path + Unfinished;
        }
        File.Move(blob, path, overwrite: true);
    }

    /// <summary>What the files of all commits lead to.</summary>
    private HashSet<string> Needed() => [.. Snapshots().SelectMany(s => s.Files()).Select(f => Snapshot.Real(f)?.FullName).OfType<string>()];

    private string MainCommit() => File.Exists(Main) ? File.ReadAllText(Main).Trim() : "";

    private static string FolderName(string repository) => Prefix + repository.Replace("/", Separator, StringComparison.Ordinal);
}
