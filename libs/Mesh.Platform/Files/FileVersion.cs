namespace Mesh.Platform.Files;

/// <summary>
/// Tells a file or folder from one that has taken its place, without reading it. Whatever reads a file again when it changes compares these.
/// Take it before reading. Size and date are not enough: Kubernetes swaps a linked folder, and <c>cp -p</c> and image builders set dates.
/// </summary>
/// <param name="RealPath">With every link followed, also those of its folders.</param>
/// <param name="Length">-1 for a folder, and for what is missing.</param>
/// <param name="Status">
/// Empty where it is unknown, or the system itself has set <paramref name="Modified"/> at the last change. That is always so on file systems
/// without a change time, such as FAT, whose inodes differ with every mount.
/// </param>
public readonly record struct FileVersion(string RealPath, long Length, DateTime Modified, FileStatus Status)
{
    /// <summary>Stored beside <see cref="RealPath"/> with what was computed from a model's file. It stays the same across restarts.</summary>
    public string Facts => Status == default ? $"{Length} {Modified.Ticks}" : $"{Length} {Modified.Ticks} {Status.Changed} {Status.Inode}";

    /// <summary>What is missing or out of reach has a version too.</summary>
    public static FileVersion Of(string path)
    {
        try
        {
            var file = new FileInfo(Links.RealPath(Path.GetFullPath(path)));
            var (modified, status) = (file.LastWriteTimeUtc, FileStatus.Of(file.FullName));
            return new(file.FullName, file.Exists ? file.Length : -1, modified, status.Changed == modified.Ticks ? default : status);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return new(path, -1, DateTime.FromFileTimeUtc(0), default);
        }
    }
}
