namespace Mesh.Platform.Files;

/// <param name="IsDeep">With the folders below it.</param>
internal readonly record struct WatchedFolder(string Path, bool IsDeep);

/// <summary>
/// Tells when files in some folders have changed and are no longer being written. The operating system reports that. A network share reports nothing, and
/// a folder that is missing cannot be watched, so the versions of a bounded number of folders are compared as well. For one caller at a time.
/// </summary>
/// <param name="matters">Whether a file is of interest. A folder that comes or goes always is, and so is a new link.</param>
internal sealed class FolderWatch(Func<string, bool> matters, TimeProvider time) : IDisposable
{
    /// <summary>A file counts as written when it has not changed for this long.</summary>
    public static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(500);

    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>Linux gives a user 128 watchers for all programs together.</summary>
    private const int MaxWatchers = 8;

    private const int MaxPolled = 1024, MaxBusy = 1024;
    private static readonly EnumerationOptions Visible = new() { IgnoreInaccessible = true };

    private readonly Lock _gate = new();
    private readonly Dictionary<WatchedFolder, FileSystemWatcher?> _watchers = [];

    /// <summary>Paths with the timestamp of their last event.</summary>
    private readonly Dictionary<string, long> _busy = [];

    private volatile Dictionary<string, FileVersion> _versions = [];
    private TaskCompletionSource _event = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Watches these from now on. Call it before reading them, so that no change is missed.</summary>
    /// <param name="files">They are compared too, because writing a file leaves its folder's version alone.</param>
    public void Watch(IReadOnlyCollection<WatchedFolder> folders, IEnumerable<string> files)
    {
        foreach (var folder in _watchers.Keys.Except(folders).ToArray())
            if (_watchers.Remove(folder, out var watcher))
                watcher?.Dispose();
        foreach (var folder in folders.Where(folder => !_watchers.ContainsKey(folder)))
            _watchers[folder] = _watchers.Values.Count(watcher => watcher is not null) < MaxWatchers ? Start(folder) : null;
        _versions = files.Concat(LevelByLevel(folders)).Distinct().Take(MaxPolled).ToDictionary(path => path, FileVersion.Of);
    }

    public bool IsBeingWritten(string path)
    {
        lock (_gate)
            return _busy.ContainsKey(path);
    }

    /// <summary>Until something has changed since <see cref="Watch"/>.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task? next;
            lock (_gate)
            {
                if (_busy.Where(path => time.GetElapsedTime(path.Value) >= QuietTime).Select(path => path.Key).ToList() is { Count: > 0 } quiet)
                {
                    quiet.ForEach(path => _busy.Remove(path));
                    return;
                }
                next = _busy.Count > 0 ? null : (_event = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            await (next?.WaitAsync(PollInterval, time, cancellationToken) ?? Task.Delay(QuietTime / 2, time, cancellationToken))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (next is { IsCompleted: false } && _versions.Any(known => FileVersion.Of(known.Key) != known.Value))
            {
                // A watcher stays with the folder that it was started on, also when another has taken its place.
                Dispose();
                return;
            }
        }
    }

    public void Dispose()
    {
        foreach (var watcher in _watchers.Values)
            watcher?.Dispose();
        _watchers.Clear();
    }

    /// <returns>Null: the folder is missing, or the system has no watcher left.</returns>
    private FileSystemWatcher? Start(WatchedFolder folder)
    {
        var watcher = new FileSystemWatcher { IncludeSubdirectories = folder.IsDeep };
        watcher.Changed += (_, change) => Note(change.FullPath, matters(change.FullPath));
        watcher.Created += (_, change) => NoteName(change.FullPath);
        watcher.Deleted += (_, change) => NoteName(change.FullPath);
        watcher.Renamed += (_, change) => Array.ForEach([change.OldFullPath, change.FullPath], NoteName);
        // Events were lost, or a folder below could not be watched.
        watcher.Error += (_, _) => Note(folder.Path, true);
        try
        {
            (watcher.Path, watcher.EnableRaisingEvents) = (folder.Path, true);
            return watcher;
        }
        catch (Exception fault) when (fault is ArgumentException or IOException or UnauthorizedAccessException)
        {
            watcher.Dispose();
            return null;
        }

        // Kubernetes updates all files of a volume by replacing one link that they lead through.
        void NoteName(string path) => Note(path, matters(path) || (folder.IsDeep && (_versions.ContainsKey(path) || Directory.Exists(path)))
            || BestEffort.Try(() => new FileInfo(path).LinkTarget) is not null);
    }

    private void Note(string path, bool counts)
    {
        if (!counts)
            return;
        lock (_gate)
        {
            _busy[_busy.Count < MaxBusy ? path : ""] = time.GetTimestamp();
            _event.TrySetResult();
        }
    }

    private static IEnumerable<string> LevelByLevel(IEnumerable<WatchedFolder> folders)
    {
        var (next, seen) = (new Queue<WatchedFolder>(folders), 0);
        while (next.TryDequeue(out var folder))
        {
            yield return folder.Path;
            foreach (var below in folder.IsDeep ? FoldersIn(folder.Path, MaxPolled - seen) : [])
            {
                next.Enqueue(new(below, IsDeep: true));
                seen++;
            }
        }
    }

    private static string[] FoldersIn(string folder, int max)
    {
        try
        {
            return [.. Directory.EnumerateDirectories(folder, "*", Visible).Take(max)];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
