using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Mesh.Inference.Threads;

/// <summary>Counts physical cores, and where a processor has several kinds, those for performance. A decode waits for its slowest thread.</summary>
internal static partial class FastCores
{
    /// <summary>With fewer, the other processors add too much to begin without them.</summary>
    private const int Min = 4;

    private const int MaxProcessors = 8192;

    /// <summary>Of this process's logical processors; 1 where all are fast, or the system does not tell.</summary>
    public static double Share { get; } = ShareOf(OperatingSystem.IsWindows() ? OnWindows() : OperatingSystem.IsMacOS() ? OnMac() : OnLinux("/"), Environment.ProcessorCount);

    internal static double ShareOf(int cores, int processors) => cores < Min ? 1 : Math.Min(1, (double)cores / processors);

    /// <summary>Among those that this process may use. Only Intel's hybrid processors have cpu_core.</summary>
    /// <returns>0 where it is not known.</returns>
    internal static int OnLinux(string root)
    {
        const string Allowed = "Cpus_allowed_list:";
        try
        {
            var processors = ListOf(File.ReadLines(Path.Combine(root, "proc/self/status"))
                .FirstOrDefault(line => line.StartsWith(Allowed, StringComparison.Ordinal))?[Allowed.Length..] ?? "");
            if (Read("cpu_core/cpus") is { } performance)
                processors = processors.Intersect(ListOf(performance));
            return processors.Select(number => Read($"system/cpu/cpu{number}/topology/thread_siblings_list")).OfType<string>().Distinct().Count();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return 0;
        }

        string? Read(string file) => Path.Combine(root, "sys/devices", file) is var path && File.Exists(path) ? File.ReadAllText(path) : null;
    }

    /// <summary>SYSTEM_LOGICAL_PROCESSOR_INFORMATION_EX, one for each core: its size is at 4, and its efficiency class at 9. The highest class is the fastest.</summary>
    internal static int InWindowsRecords(ReadOnlySpan<byte> records)
    {
        const int SizeAt = 4, ClassAt = 9;
        var (best, count) = (-1, 0);
        while (records.Length > ClassAt && BinaryPrimitives.ReadInt32LittleEndian(records[SizeAt..]) is > ClassAt and var size && size <= records.Length)
        {
            if (records[ClassAt] > best)
                (best, count) = (records[ClassAt], 0);
            if (records[ClassAt] == best)
                count++;
            records = records[size..];
        }
        return count;
    }

    /// <summary>Such as <c>0-3,8</c>.</summary>
    private static IEnumerable<int> ListOf(string text) => text.Split(',').SelectMany(range => range.Split('-') is var ends
        && int.TryParse(ends[0], out var first) && int.TryParse(ends[^1], out var last) && first <= last && last < MaxProcessors ? Enumerable.Range(first, last - first + 1) : []);

    private static int OnWindows()
    {
        const int ProcessorCore = 0;
        var records = new byte[1 << 16];
        var length = records.Length;
        return GetLogicalProcessorInformationEx(ProcessorCore, records, ref length) != 0 ? InWindowsRecords(records.AsSpan(0, length)) : 0;
    }

    private static int OnMac()
    {
        nuint length = sizeof(int);
        return sysctlbyname("hw.perflevel0.physicalcpu", out var cores, ref length, 0, 0) == 0 ? cores : 0;
    }

    [LibraryImport("kernel32")] private static partial int GetLogicalProcessorInformationEx(int relationship, [Out] byte[] records, ref int length);
    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int sysctlbyname(string name, out int value, ref nuint length, nint newValue, nuint newLength);
}
