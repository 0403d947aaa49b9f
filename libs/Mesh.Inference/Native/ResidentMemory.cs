using System.Globalization;
using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>Gives memory back to Linux that llama.cpp no longer uses. Elsewhere it does nothing.</summary>
internal static partial class ResidentMemory
{
    private const int DontNeed = 4;   // MADV_DONTNEED
    private static readonly Lock Gate = new();
    private static int s_changes;

    /// <summary>To be held while llama.cpp may map or unmap a model's file.</summary>
    public static Change BeginChange()
    {
        lock (Gate)
            s_changes++;
        return default;
    }

    /// <summary>
    /// llama.cpp makes every page of a mapped file resident. Released ones stay in the page cache, and those that are used come back from there.
    /// For the thread that loads this model, inside its <see cref="BeginChange"/>.
    /// </summary>
    public static void Release(IEnumerable<(string File, long Start, long End)> ranges)
    {
        if (!OperatingSystem.IsLinux())
            return;
        try
        {
            var files = ranges.ToLookup(
                range => " " + (File.ResolveLinkTarget(range.File, returnFinalTarget: true)?.FullName ?? Path.GetFullPath(range.File)));
            lock (Gate)
            {
                // A range that another thread unmaps meanwhile could be reused for data, and this advice would erase that.
                if (s_changes > 1)
                    return;
                foreach (var line in File.ReadAllLines("/proc/self/maps"))
                    foreach (var (_, start, end) in files.Where(file => line.EndsWith(file.Key, StringComparison.Ordinal)).SelectMany(file => file))
                        Release(line, start, end);
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The system takes the pages when it needs them.
        }
    }

    /// <summary>glibc keeps small blocks that were freed, such as those of a vocabulary.</summary>
    public static void Trim()
    {
        try
        {
            if (OperatingSystem.IsLinux())
                _ = malloc_trim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // musl has none.
        }
    }

    /// <summary>Releases the whole pages that a line of /proc/self/maps has between these two offsets of its file.</summary>
    private static void Release(string mapping, long start, long end)
    {
        if (mapping.Split(' ', 4) is not [var addresses, "r--s", var hex, _] || addresses.Split('-') is not [var first, var last])
            return;
        var (address, offset, page) = (Number(first), Number(hex), Environment.SystemPageSize);
        var from = (Math.Max(start - offset, 0) + page - 1) / page * page;
        var to = Math.Min(end - offset, Number(last) - address) / page * page;
        if (from < to)
            _ = madvise((nuint)(address + from), (nuint)(to - from), DontNeed);
    }

    private static long Number(string hex) => long.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    public readonly struct Change : IDisposable
    {
        public void Dispose()
        {
            lock (Gate)
                s_changes--;
        }
    }

    [LibraryImport("libc")] private static partial int madvise(nuint address, nuint length, int advice);
    [LibraryImport("libc")] private static partial int malloc_trim(nuint pad);
}
