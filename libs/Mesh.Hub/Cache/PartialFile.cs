namespace Mesh.Hub.Cache;

/// <summary>
/// What has come of a blob. Whoever downloads writes into a file of its own, because some network file systems ignore locks, and two writers could damage one file.
/// Between tries the bytes rest under the name that Hugging Face's tools know.
/// </summary>
internal sealed class PartialFile : IDisposable
{
    /// <summary>A download that runs writes more often.</summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromMinutes(10);

    private readonly RepositoryFolder _folder;
    private readonly string _tag;

    /// <summary>Begins with the most that an earlier download has left.</summary>
    public PartialFile(RepositoryFolder folder, string tag, TimeProvider time)
    {
        (_folder, _tag, Path) = (folder, tag, folder.Partial($"{tag}.{Guid.NewGuid():N}"));
        var (left, now) = (folder.Partials(tag), time.GetUtcNow().UtcDateTime);
        var free = left.Where(f => f.FullName == folder.Partial(tag) || now - f.LastWriteTimeUtc > AbandonedAfter).ToArray();
        try
        {
            var most = left.MaxBy(f => f.Length);
            if (free.Contains(most))
                File.Move(most!.FullName, Path);
            else
                most?.CopyTo(Path);
            if (most is not null)
                File.SetLastWriteTimeUtc(Path, now);
        }
        catch (IOException)
        {
            // Another process took it, or the disk has no room for a copy: this download begins at the first byte.
            File.Delete(Path);
        }
        Delete(free);
    }

    public string Path { get; }

    /// <summary>Makes it the blob, and deletes what other downloads of that have left.</summary>
    public void Finish()
    {
        File.Move(Path, _folder.Blob(_tag), overwrite: true);
        Delete(_folder.Partials(_tag));
    }

    public void Dispose()
    {
        if (File.Exists(Path))
            File.Move(Path, _folder.Partial(_tag), overwrite: true);
    }

    private static void Delete(IEnumerable<FileInfo> files)
    {
        foreach (var file in files)
            try
            {
                file.Delete();
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                // Windows keeps a file that is open. `mesh models remove` deletes it later.
            }
    }
}
