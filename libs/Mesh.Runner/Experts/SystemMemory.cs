using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Runner.Experts;

/// <summary>The memory that this process shares with others: the machine's, or that of the control group which limits it.</summary>
/// <param name="Id">Equal in all processes that share it.</param>
public sealed record SystemMemory(string Id, long Bytes)
{
    public static SystemMemory Here { get; } = Read("/");

    /// <param name="root">The folder that holds <c>proc</c> and <c>sys</c>.</param>
    public static SystemMemory Read(string root)
    {
        var machine = Lines(root, "proc/sys/kernel/random/boot_id").FirstOrDefault() ?? Environment.MachineName;
        // Under a limit, the garbage collector's number is only the share that it allows itself.
        var total = Lines(root, "proc/meminfo").Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["MemTotal:", var size, "kB"] ? 1024 * Number(size) : null)
            .FirstOrDefault(bytes => bytes > 0) ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        // Of equal limits, the outermost group's is shared by most.
        var (group, bytes) = Limits(root).Reverse().Prepend((Group: "", Bytes: total)).MinBy(limit => limit.Bytes);
        return new(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{machine} {group}")).AsSpan(0, 8)), bytes);
    }

    /// <summary>Of this process's control group and those around it, in both versions of cgroups.</summary>
    private static IEnumerable<(string Group, long Bytes)> Limits(string root)
    {
        foreach (var line in Lines(root, "proc/self/cgroup"))
        {
            if (line.Split(':', 3) is not [_, var controllers, var own] || (controllers.Length > 0 && !controllers.Split(',').Contains("memory")))
                continue;
            var (mount, file) = controllers.Length == 0 ? ("sys/fs/cgroup", "memory.max") : ("sys/fs/cgroup/memory", "memory.limit_in_bytes");
            // A container sees its own group at the top. It differs from others by its namespace or, without one, by a path that it cannot see.
            var view = $"{new FileInfo(Path.Join(root, "proc/self/ns/cgroup")).LinkTarget} {(Directory.Exists(Path.Join(root, mount, own)) ? "" : own)}";
            for (var group = own; group is not null; group = Path.GetDirectoryName(group))
                if (Number(Lines(root, Path.Join(mount, group, file)).FirstOrDefault()) is { } bytes and > 0)
                    yield return ($"{view} {group}", bytes);
        }
    }

    private static long? Number(string? text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static string[] Lines(string root, string path)
    {
        try
        {
            return File.Exists(Path.Join(root, path)) ? File.ReadAllLines(Path.Join(root, path)) : [];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
