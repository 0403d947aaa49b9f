using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Threads;

/// <summary>
/// Which decode loops of this machine compute at the moment. Each has a place in a table and notes there when it begins and ends. Processes that name the same file share the table; without one it
/// is this process's own. Nothing is locked: a wrong look costs a decode or two with the wrong number of threads.
/// </summary>
internal sealed unsafe partial class CoreTable
{
    private const int Places = 256;

    /// <summary>Who has not begun for so long does not compute, whatever it noted last: its process may be gone.</summary>
    private static readonly long Stale = 10 * Stopwatch.Frequency;

    private static readonly ConcurrentDictionary<string, CoreTable> Tables = [];

    /// <summary>For each place whose it is, and when it last began: as a negative number while it computes.</summary>
    private readonly long* _places;

    private CoreTable(long* places) => _places = places;

    /// <param name="file">Made where it is missing; empty or null: nobody shares it.</param>
    public static CoreTable Open(string? file, ILogger logger) => Tables.GetOrAdd(file ?? "", static (file, logger) =>
    {
        if (file.Length > 0)
            try
            {
                return new(Map(file));
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or NotSupportedException or ArgumentException)
            {
                LogOwn(logger, file, fault.Message);
            }
        return new((long*)System.Runtime.InteropServices.NativeMemory.AllocZeroed(2 * Places, sizeof(long)));
    }, logger);

    public Place Join() => new(this);

    private static long* Map(string file)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        // It stays mapped for as long as the process lives.
        var stream = new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        // A write takes the room now: a mapped page that finds the disk full ends the process.
        var content = new byte[2 * Places * sizeof(long)];
        RandomAccess.Read(stream.SafeFileHandle, content, 0);
        RandomAccess.Write(stream.SafeFileHandle, content, 0);
        var view = MemoryMappedFile
            .CreateFromFile(stream, null, content.Length, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: false).CreateViewAccessor();
        byte* address = null;
        view.SafeMemoryMappedViewHandle.AcquirePointer(ref address);
        return (long*)address;
    }

    [LoggerMessage(EventId = 20, Level = LogLevel.Warning,
        Message = "The workers cannot coordinate their use of cores through '{File}': {Reason} Each schedules only its own experts.")]
    private static partial void LogOwn(ILogger logger, string file, string reason);

    /// <summary>Of one decode loop, for one thread.</summary>
    public sealed class Place(CoreTable table)
    {
        private readonly long _owner = Random.Shared.NextInt64(1, long.MaxValue);
        private int _index = -1;
        private long _begun, _before;

        /// <summary>A decode begins.</summary>
        public void Begin()
        {
            (_before, _begun) = (_begun, Stopwatch.GetTimestamp());
            if (_index < 0 || Volatile.Read(ref table._places[2 * _index]) != _owner)
                _index = Take(_begun);
            if (_index >= 0)
                Volatile.Write(ref table._places[2 * _index + 1], -_begun);
        }

        /// <summary>How many others compute now, or have begun since this one last did.</summary>
        public int Others()
        {
            var (stale, others) = (_begun - Stale, 0);
            for (var i = 0; i < Places; i++)
            {
                var begun = Volatile.Read(ref table._places[2 * i + 1]);
                if (i != _index && (begun < 0 ? -begun > stale : begun > Math.Max(_before, stale)) && Math.Abs(begun) <= Stopwatch.GetTimestamp())
                    others++;
            }
            return others;
        }

        public void End()
        {
            if (_index >= 0)
                Volatile.Write(ref table._places[2 * _index + 1], _begun);
        }

        /// <summary>-1 where more loops compute than there are places: this one is seen by nobody.</summary>
        private int Take(long now)
        {
            for (var i = 0; i < Places; i++)
            {
                ref var owner = ref table._places[2 * i];
                var before = Volatile.Read(ref owner);
                if ((before == 0 || Math.Abs(Volatile.Read(ref table._places[2 * i + 1])) is var begun && (begun < now - Stale || begun > now))
                    && Interlocked.CompareExchange(ref owner, _owner, before) == before)
                    return i;
            }
            return -1;
        }
    }
}
