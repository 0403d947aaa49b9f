using System.Globalization;
using System.Runtime.InteropServices;
using Mesh.Platform.Catalog;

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
    /// Weights that llama.cpp repacks are copied out of the mapped file, whose pages would count a second time. They stay in the page cache, and those that are
    /// used come back from there. For the thread that loads this model, inside its <see cref="BeginChange"/>.
    /// </summary>
    public static void ReleasePagesOf(string model)
    {
        if (!OperatingSystem.IsLinux())
            return;
        try
        {
            string[] files = [.. SplitFile.All(model).Select(part => " " + (File.ResolveLinkTarget(part, returnFinalTarget: true)?.FullName ?? Path.GetFullPath(part)))];
            lock (Gate)
            {
                // A range that another thread unmaps meanwhile could be reused for data, and this advice would erase that.
                if (s_changes > 1)
                    return;
                foreach (var line in File.ReadAllLines("/proc/self/maps"))
                    if (files.Any(file => line.EndsWith(file, StringComparison.Ordinal)) && line.Split(['-', ' '], 3) is [var from, var to, ['r', '-', '-', 's', ..]])
                        _ = madvise(Address(from), Address(to) - Address(from), DontNeed);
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

    private static nuint Address(string hex) => nuint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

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
