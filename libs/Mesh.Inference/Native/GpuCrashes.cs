using System.Collections.Concurrent;
using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using static Mesh.Platform.Files.BestEffort;

namespace Mesh.Inference.Native;

/// <summary>
/// Remembers processes that died while a GPU worked for them, so that a bad driver cannot end one after the other. Each process keeps a locked file that says
/// whether it uses the GPU now, for which model and since when. Safe for concurrent use.
/// </summary>
internal sealed unsafe class GpuCrashes
{
    /// <summary>Once can be chance: somebody killed the process.</summary>
    private const int MaxOfModel = 2, MaxOfAll = 3;

    private const int Busy = 0, Model = 1, Since = 2, Bytes = 3 * sizeof(long);
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    /// <summary>Processes whose last work began this close together died of one cause, such as a power cut.</summary>
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(1);

    private static readonly ConcurrentDictionary<string, Lazy<GpuCrashes?>> Opened = [];
    private readonly string _folder;
    private readonly TimeProvider _time;
    private readonly MemoryMappedFile _file;
    private readonly long* _words;

    private GpuCrashes(string folder, TimeProvider time)
    {
        (_folder, _time) = (Directory.CreateDirectory(folder).FullName, time);
        var stream = new FileStream(Path.Combine(_folder, $"{Guid.NewGuid():N}.busy"), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None);
        // A write takes the room now: a mapped page that finds the disk full ends the process.
        RandomAccess.Write(stream.SafeFileHandle, new byte[Bytes], 0);
        // Mapped for as long as the process lives: a note costs no system call, and outlives a crash.
        _file = MemoryMappedFile.CreateFromFile(stream, null, Bytes, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: false);
        byte* address = null;
        _file.CreateViewAccessor().SafeMemoryMappedViewHandle.AcquirePointer(ref address);
        _words = (long*)address;
        // Work on a GPU cannot be cancelled, so an orderly end may come in the middle of it.
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Volatile.Write(ref _words[Busy], 0);
    }

    /// <returns>Null without a folder, or where it cannot be written.</returns>
    public static GpuCrashes? Open(string? folder, TimeProvider time) =>
        folder is null ? null : Opened.GetOrAdd(folder, _ => new(() => Try(() => new GpuCrashes(folder, time)))).Value;

    /// <param name="model">A number for its file.</param>
    public Watch WatchOf(long model) => new(this, model);

    /// <summary>The model of each crash within the last hour. The files of other dead processes are deleted.</summary>
    private List<long> Crashes()
    {
        var deaths = new List<(long Since, long Model)>();
        foreach (var path in Try(() => Directory.GetFiles(_folder, "*.busy")) ?? [])
        {
            // A living process has its file locked, or is just making it.
            if (Try(() => new FileInfo(path).Length == Bytes ? File.ReadAllBytes(path) : null) is not { Length: Bytes } bytes)
                continue;
            var words = MemoryMarshal.Cast<byte, long>(bytes.AsSpan());
            if (words[Busy] > 0 && _time.GetUtcNow().UtcTicks - words[Since] is var age && age < Memory.Ticks && age > -Memory.Ticks)
                deaths.Add((words[Since], words[Model]));
            else
                Try(() => new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose))?.Dispose();
        }
        deaths.Sort();
        return [.. deaths.Where((death, i) => i == 0 || death.Since - deaths[i - 1].Since > Together.Ticks).Select(death => death.Model)];
    }

    /// <summary>Of one model.</summary>
    public sealed class Watch(GpuCrashes all, long model)
    {
        /// <summary>Why the model must not use the GPU, in sentences; null: it may.</summary>
        public string? Ban => all.Crashes() is var crashes && (crashes.Count >= MaxOfAll || crashes.Count(crashed => crashed == model) >= MaxOfModel)
            ? $"Workers crashed {crashes.Count} times while they used the GPU. Check its driver. "
                + "Loads try the GPU again after an hour, or once 'gpu' in the data folder is deleted."
            : null;

        /// <summary>The GPU works for this model until the result is disposed.</summary>
        public Work Enter()
        {
            (all._words[Model], all._words[Since]) = (model, all._time.GetUtcNow().UtcTicks);
            Interlocked.Increment(ref all._words[Busy]);
            return new(all);
        }
    }

    public readonly struct Work(GpuCrashes? all) : IDisposable
    {
        public void Dispose()
        {
            if (all is not null)
                Interlocked.Decrement(ref all._words[Busy]);
        }
    }
}
