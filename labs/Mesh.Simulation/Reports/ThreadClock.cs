using System.Runtime.InteropServices;

namespace Mesh.Simulation.Reports;

/// <summary>CPU time, which other work on the machine hardly changes.</summary>
internal static partial class ThreadClock
{
    private const int ThreadCpuTimeOnLinux = 3;

    /// <summary>Of the calling thread on 64-bit Linux; elsewhere of the process.</summary>
    public static TimeSpan Read() => OperatingSystem.IsLinux() && Environment.Is64BitProcess && GetTime(ThreadCpuTimeOnLinux, out var time) == 0
        ? TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromTicks(time.Nanoseconds / TimeSpan.NanosecondsPerTick)
        : Environment.CpuUsage.TotalTime;

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out Timespec time);

    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
