using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Mesh.Platform.Files;
using Microsoft.Win32.SafeHandles;

namespace Mesh.Platform.Power;

/// <summary>The processor's counters at one moment, in seconds summed over the cores. Two samples tell what other programs used between them.</summary>
/// <param name="Own">By process: this one and its descendants.</param>
public sealed partial record ProcessorLoad(double Total, double Busy, IReadOnlyDictionary<int, double> Own)
{
    /// <summary>Linux and macOS count in hundredths of a second.</summary>
    private const double Tick = 0.01;

    /// <summary>In a child of the mesh, the id of its parent. That process and its descendants are then no other programs.</summary>
    public const string ParentVariable = "MESH_RUNNER_PARENT";

    private static int Root => int.TryParse(Environment.GetEnvironmentVariable(ParentVariable), out var parent) ? parent : Environment.ProcessId;

    /// <summary>On Linux, only the cores that this process may use count. It reads a few dozen small files there, so keep it off a request's path.</summary>
    /// <returns>Null: the system does not tell.</returns>
    public static ProcessorLoad? Sample() =>
        OperatingSystem.IsWindows() ? OfWindows() : OperatingSystem.IsMacOS() ? OfMac() : OfLinux("/proc", Root);

    /// <returns>From 0 to 1, which is all cores. Null: no time has passed.</returns>
    public double? OthersSince(ProcessorLoad earlier)
    {
        var own = Own.Sum(process => Math.Max(0, process.Value - earlier.Own.GetValueOrDefault(process.Key)));
        return Total > earlier.Total ? Math.Clamp((Busy - earlier.Busy - own) / (Total - earlier.Total), 0, 1) : null;
    }

    internal static ProcessorLoad? OfLinux(string proc, int self)
    {
        var allowed = Read($"{proc}/{self}/status").Split('\n').FirstOrDefault(line => line.StartsWith("Cpus_allowed_list:", StringComparison.Ordinal))
            ?.Split(':')[1].Split(',').Select(range => range.Split('-').Select(Number).ToArray()).ToArray();
        var (total, busy) = (0.0, 0.0);
        foreach (var core in Read($"{proc}/stat").Split('\n').TakeWhile(line => line.StartsWith("cpu", StringComparison.Ordinal)).Skip(1))
            if (Words(core[3..]).Select(Number).ToArray() is [var id, var user, var nice, var system, var idle, var io, var irq, var soft, ..]
                && allowed?.Any(range => range[0] <= id && id <= range[^1]) != false)
                (total, busy) = (total + user + nice + system + irq + soft + idle + io, busy + user + nice + system + irq + soft);
        // Not every kernel lists the children.
        var byParent = File.Exists($"{proc}/{self}/task/{self}/children") ? null
            : Folders(proc).Select(folder => (int)Number(Path.GetFileName(folder))).Where(id => id > 0)
                .ToLookup(id => Fields(id) is [_, var parent, ..] ? Number(parent) : 0);
        var own = Family(self, id => byParent?[id] ?? ChildrenOf(id)).ToDictionary(id => id, _ => 0.0);
        // One sum, because the time of a child that ends goes to its parent.
        own[self] = own.Keys.Sum(id => Fields(id).Skip(11).Take(4).Sum(Number)) * Tick;
        return total > 0 && Fields(self).Length > 14 ? new(total * Tick, busy * Tick, own) : null;

        // Those after the name, which may hold spaces and brackets.
        string[] Fields(int id) => Read($"{proc}/{id}/stat") is var stat ? Words(stat[(stat.LastIndexOf(')') + 1)..]) : [];

        IEnumerable<int> ChildrenOf(int id) =>
            Folders($"{proc}/{id}/task").SelectMany(task => Words(Read($"{task}/children"))).Select(child => (int)Number(child));
    }

    /// <summary>This process and its descendants.</summary>
    internal static HashSet<int> Family(int self, Func<int, IEnumerable<int>> childrenOf)
    {
        HashSet<int> all = [self];
        for (var open = new Queue<int>(all); open.TryDequeue(out var id);)
            foreach (var child in childrenOf(id).Where(all.Add))
                open.Enqueue(child);
        return all;
    }

    private static unsafe ProcessorLoad? OfWindows()
    {
        using var snapshot = CreateToolhelp32Snapshot(2, 0);
        if (snapshot.IsInvalid || GetSystemTimes(out var idle, out var kernel, out var user) == 0)
            return null;
        // PROCESSENTRY32W of a 64-bit process: its size, the id at byte 8, and the parent's at 32.
        const int EntryBytes = 568;
        var entry = stackalloc int[EntryBytes / 4];
        entry[0] = EntryBytes;
        List<(int Id, int Parent)> all = [];
        for (var found = Process32FirstW(snapshot, entry); found != 0; found = Process32NextW(snapshot, entry))
            all.Add((entry[2], entry[8]));
        var own = Family(Root, id => all.Where(one => one.Parent == id).Select(one => one.Id));
        return new((kernel + user) / 1e7, (kernel + user - idle) / 1e7, own.ToDictionary(id => id, TimeOf));   // the kernel's time includes the idle time
    }

    private static unsafe ProcessorLoad? OfMac()
    {
        const int CpuLoadInfo = 3, MaxChildren = 256;
        var ticks = stackalloc uint[4];   // user, system, idle, nice
        var count = 4;
        if (host_statistics(MacHost.Value, CpuLoadInfo, ticks, ref count) != 0)
            return null;
        var busy = (double)ticks[0] + ticks[1] + ticks[3];
        return new((busy + ticks[2]) * Tick, busy * Tick, Family(Root, ChildrenOf).ToDictionary(id => id, TimeOf));

        static IEnumerable<int> ChildrenOf(int id)
        {
            var children = new int[MaxChildren];
            fixed (int* first = children)
                return proc_listchildpids(id, first, MaxChildren * sizeof(int)) > 0 ? children.Where(child => child > 0) : [];
        }
    }

    private static double TimeOf(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            return process.TotalProcessorTime.TotalSeconds;
        }
        catch (Exception gone) when (gone is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return 0;
        }
    }

    private static string Read(string file) => BestEffort.Try(() => File.ReadAllText(file)) ?? "";

    private static string[] Folders(string folder) => BestEffort.Try(() => Directory.GetDirectories(folder)) ?? [];

    private static string[] Words(string text) => text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static long Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Asked once, because each call takes another reference to the port.</summary>
    private static readonly Lazy<uint> MacHost = new(mach_host_self);

    [LibraryImport("kernel32")]
    private static partial int GetSystemTimes(out long idle, out long kernel, out long user);

    [LibraryImport("kernel32")]
    private static partial SafeFileHandle CreateToolhelp32Snapshot(int flags, int process);

    [LibraryImport("kernel32")]
    private static unsafe partial int Process32FirstW(SafeFileHandle snapshot, int* entry);

    [LibraryImport("kernel32")]
    private static unsafe partial int Process32NextW(SafeFileHandle snapshot, int* entry);

    [LibraryImport("libSystem")]
    private static partial uint mach_host_self();

    [LibraryImport("libSystem")]
    private static unsafe partial int host_statistics(uint host, int flavor, uint* info, ref int count);

    [LibraryImport("libproc")]
    private static unsafe partial int proc_listchildpids(int parent, int* children, int bytes);
}
