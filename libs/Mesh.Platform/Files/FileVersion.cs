using System.Runtime.InteropServices;

namespace Mesh.Platform.Files;

/// <summary>
/// Tells a file or folder from one that has taken its place, without reading it. Whatever reads a file again when it changes compares these.
/// Take it before reading. Size and date are not enough: Kubernetes swaps a linked folder, and <c>cp -p</c> and image builders set dates.
/// </summary>
/// <param name="RealPath">With every link followed, also those of its folders.</param>
/// <param name="Length">-1 for a folder, and for what is missing.</param>
/// <param name="Changed">A date that the system sets itself, in ticks. 0 where it is unknown, or the same as <paramref name="Modified"/>.</param>
public readonly partial record struct FileVersion(string RealPath, long Length, DateTime Modified, long Changed)
{
    private const int WorkingFolder = -100, BothDates = 0xC0;

    /// <summary>
    /// Stored beside <see cref="RealPath"/> with what was computed from a model's file. It leaves <see cref="Changed"/> out,
    /// because a new owner or hard link would make gigabytes load, hash or download again.
    /// </summary>
    public string Facts => $"{Length} {Modified.Ticks}";

    /// <summary>What is missing or out of reach has a version too.</summary>
    public static FileVersion Of(string path)
    {
        try
        {
            var file = new FileInfo(Links.RealPath(Path.GetFullPath(path)));
            return new(file.FullName, file.Exists ? file.Length : -1, file.LastWriteTimeUtc, ChangeOf(file));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return new(path, -1, DateTime.FromFileTimeUtc(0), 0);
        }
    }

    /// <summary>Linux dates every write and rename. Elsewhere .NET shows only when the file was created.</summary>
    private static long ChangeOf(FileInfo file)
    {
        if (!OperatingSystem.IsLinux())
            return file.CreationTimeUtc == file.LastWriteTimeUtc ? 0 : file.CreationTimeUtc.Ticks;
        try
        {
            return Statx(WorkingFolder, file.FullName, 0, BothDates, out var status) == 0 && (status.Mask & BothDates) == BothDates
                && status.Changed != status.Modified ? status.Changed.Ticks : 0;
        }
        catch (EntryPointNotFoundException)
        {
            return 0;
        }
    }

    /// <summary>Unlike that of <c>stat</c>, its result has one layout on all processors.</summary>
    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int folder, string path, int flags, uint mask, out Status status);

    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Status
    {
        [FieldOffset(0)] public uint Mask;
        [FieldOffset(96)] public Moment Changed;
        [FieldOffset(112)] public Moment Modified;
    }

    private readonly record struct Moment(long Seconds, uint Nanoseconds)
    {
        public long Ticks => Seconds * TimeSpan.TicksPerSecond + Nanoseconds / TimeSpan.NanosecondsPerTick;
    }
}
