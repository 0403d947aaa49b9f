using System.Diagnostics.CodeAnalysis;
using Mesh.Hub.Names;

namespace Mesh.Hub.Cache;

/// <summary>A repository in the cache of Hugging Face's tools: <c>refs/main</c> names a commit, <c>snapshots/COMMIT</c> has its files, <c>blobs</c> their bytes.</summary>
internal sealed class RepositoryFolder(string cache, string repository)
{
    public const string Main = "main";

    private const string Prefix = "models--";
    private const string Separator = "--";
    private const string Unfinished = ".incomplete";

    public string Folder { get; } = Path.Combine(cache, FolderName(repository));

    public string Repository => repository;

    public PullNotes Notes => new(Folder);

    public OwnFiles Own => new(Folder);

    private string Blobs => Path.Combine(Folder, "blobs");

    /// <summary>All repositories of a cache.</summary>
    public static IEnumerable<RepositoryFolder> In(string cache) => !Directory.Exists(cache) ? [] : Directory.EnumerateDirectories(cache, Prefix + "*")
        .Select(folder => Path.GetFileName(folder)[Prefix.Length..].Split(Separator)).Where(parts => parts.Length == 2)
        .Select(parts => new RepositoryFolder(cache, $"{parts[0]}/{parts[1]}")).OrderBy(r => r.Folder, StringComparer.Ordinal);

    /// <summary>The main branch's first, then the newest.</summary>
    /// <param name="revision">Only the one of this branch, tag or commit.</param>
    public IReadOnlyList<Snapshot> Snapshots(string? revision = null)
    {
        if (revision is not null)
            return (IsCommit(revision) ? revision : CommitOf(revision)) is var commit && IsCommit(commit) ? [SnapshotOf(commit)] : [];
        var all = new DirectoryInfo(Path.Combine(Folder, "snapshots"));
        var main = CommitOf(Main);
        return !all.Exists ? [] :
            [.. all.EnumerateDirectories().OrderByDescending(s => s.Name == main).ThenByDescending(s => s.LastWriteTimeUtc).Select(s => new Snapshot(repository, s.FullName))];
    }

    public static bool IsCommit([NotNullWhen(true)] string? revision) => revision is { Length: 40 } && revision.All(char.IsAsciiHexDigitLower);

    public Snapshot SnapshotOf(string commit) => new(repository, Path.Combine(Folder, "snapshots", commit));

    public string Blob(string tag) => Path.Combine(Blobs, tag);

    public string Partial(string tag) => Blob(tag) + Unfinished;

    /// <summary>What downloads of a blob have brought so far, those that run and those that ended.</summary>
    public FileInfo[] Partials(string tag) =>
        Directory.Exists(Blobs) ? [.. new DirectoryInfo(Blobs).EnumerateFiles($"{tag}.*").Where(f => f.Extension == Unfinished && f.Exists)] : [];

    public long PartialBytes(string tag) => Partials(tag).Select(f => f.Length).DefaultIfEmpty().Max();

    /// <summary>Whether a file needs no download. Without links its blob is gone once it has its place.</summary>
    public bool Has(Snapshot snapshot, string file, string tag) => File.Exists(Blob(tag)) || Snapshot.Real(snapshot.PathOf(file)) is not null;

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
        // A staged update is marked when it is published.
        if (IsCommit(snapshot.Commit))
            Own.Add(snapshot, file);
    }

    /// <summary>Moves the checked files of an update into their commit, in this order.</summary>
    public void Publish(Snapshot staging, string commit, IReadOnlyList<string> files)
    {
        if (files.FirstOrDefault(file => Snapshot.Real(staging.PathOf(file)) is null) is { } lost)
            throw new HubException(HubFault.Missing, $"The download of {repository}/{lost} was removed.");
        foreach (var file in files)
        {
            var path = SnapshotOf(commit).PathOf(file);
            // A mirror may change a file without naming another commit.
            var overwritten = Snapshot.Real(path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.Move(staging.PathOf(file), path, overwrite: true);
            if (overwritten is null)
                Own.Add(SnapshotOf(commit), file);
            if (overwritten?.DirectoryName == Blobs)
                RemoveUnneeded(overwritten.FullName);
        }
        Directory.Delete(staging.Folder, recursive: true);
    }

    /// <summary>Whether a branch or a tag names the commit.</summary>
    public bool HasRef(string commit) => Path.Combine(Folder, "refs") is var refs && Directory.Exists(refs)
        && Directory.EnumerateFiles(refs, "*", SearchOption.AllDirectories).Any(file => CommitOf(Path.GetRelativePath(refs, file)) == commit);

    /// <summary>Notes which commit a branch or tag is.</summary>
    public void SetRef(string revision, string commit)
    {
        if (IsCommit(revision) || CommitOf(revision) == commit)
            return;
        var path = RefOf(revision);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        // A name of its own: workers that waited for one download all get here at once.
        var unfinished = $"{path}.{Guid.NewGuid():N}{Unfinished}";
        File.WriteAllText(unfinished, commit);
        try
        {
            File.Move(unfinished, path, overwrite: true);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // Windows replaces no file that another process reads. The model is there all the same.
            File.Delete(unfinished);
        }
    }

    /// <summary>Deletes the files, the blobs that no other file needs, and what is empty then.</summary>
    /// <returns>How many bytes are free now.</returns>
    public long Remove(Snapshot snapshot, ModelFile model)
    {
        var real = model.Parts.Select(part => Snapshot.Real(snapshot.PathOf(part))).OfType<FileInfo>().DistinctBy(f => f.FullName).ToArray();
        foreach (var part in model.Parts)
        {
            Own.Remove(snapshot, part);
            File.Delete(snapshot.PathOf(part));
        }
        var needed = Needed();
        // A file that is no link is gone already.
        var unneeded = real.Where(f => !needed.Contains(f.FullName) && f.FullName.StartsWith(Folder, StringComparison.Ordinal)).ToArray();
        var freed = unneeded.Sum(f => f.Length);
        foreach (var file in unneeded)
            file.Delete();
        if (!snapshot.Files().Any())
        {
            Directory.Delete(snapshot.Folder, recursive: true);
            if (CommitOf(Main) == Path.GetFileName(snapshot.Folder))
                File.Delete(RefOf(Main));
        }
        return freed;
    }

    /// <returns>The bytes freed: none if a commit has the blob.</returns>
    public long RemoveUnneeded(string blob)
    {
        if (new FileInfo(blob) is not { Exists: true, Length: var bytes } || Needed().Contains(blob))
            return 0;
        File.Delete(blob);
        return bytes;
    }

    /// <summary>The blobs of the downloads that have a note.</summary>
    public HashSet<string> PendingTags() => [.. Notes.All.SelectMany(note => note.Pending?.Files ?? []).Select(file => file.Tag)];

    /// <summary>The partial files of which no note says whose they are.</summary>
    public FileInfo[] Leftovers() => Directory.Exists(Blobs) && PendingTags() is var noted
        ? [.. new DirectoryInfo(Blobs).EnumerateFiles("*" + Unfinished).Where(file => !noted.Contains(file.Name.Split('.')[0]) && file.Exists)]
        : [];

    /// <summary>Deletes the <see cref="Leftovers"/> that nobody is downloading, and the folder when it has no other file.</summary>
    /// <returns>How many bytes are free now.</returns>
    public long RemoveLeftovers()
    {
        var freed = 0L;
        foreach (var partial in Leftovers())
        {
            using var held = LockFile.TryTake(Lock(partial.Name.Split('.')[0]));
            if (held is null)
                continue;
            freed += partial.Length;
            partial.Delete();
        }
        if (Directory.Exists(Folder) && Needed().Count == 0 && PendingTags().Count == 0
            && (!Directory.Exists(Blobs) || Directory.GetFiles(Blobs).Length == 0))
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

    private string RefOf(string revision) => Path.Combine([Folder, "refs", .. revision.Split('/')]);

    /// <returns>Empty where it is not known, or another process replaces it just now.</returns>
    private string CommitOf(string revision)
    {
        try
        {
            return File.Exists(RefOf(revision)) ? File.ReadAllText(RefOf(revision)).Trim() : "";
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private static string FolderName(string repository) => Prefix + repository.Replace("/", Separator, StringComparison.Ordinal);
}
