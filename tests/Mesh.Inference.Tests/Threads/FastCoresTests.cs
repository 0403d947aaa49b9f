using Mesh.Inference.Threads;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Threads;

public sealed class FastCoresTests
{
    /// <summary>Six cores of two threads, then eight of one.</summary>
    [Theory, InlineData("0-19", null, 14), InlineData("0-19", "0-11", 6), InlineData("0-3,12,13", "0-11", 2), InlineData("0-63", null, 14), InlineData("x", null, 0)]
    public void Linux_tells_the_physical_performance_cores_that_the_process_may_use(string allowed, string? performance, int cores)
    {
        using var root = new TemporaryFolder();
        Write("proc/self/status", $"Name:\tmesh\nCpus_allowed_list:\t{allowed}");
        if (performance is not null)
            Write("sys/devices/cpu_core/cpus", performance);
        for (var number = 0; number < 20; number++)
            Write($"sys/devices/system/cpu/cpu{number}/topology/thread_siblings_list", number < 12 ? $"{number & ~1}-{number | 1}" : $"{number}");

        Assert.Equal(cores, FastCores.OnLinux(root.Path));

        void Write(string file, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root.Path, file))!);
            File.WriteAllText(Path.Combine(root.Path, file), text + "\n");
        }
    }

    [Fact]
    public void Windows_tells_the_cores_of_the_highest_class()
    {
        Assert.Equal(2, FastCores.InWindowsRecords([.. Core(0), .. Core(1), .. Core(0), .. Core(1), .. Core(0)]));
        Assert.Equal(1, FastCores.InWindowsRecords([.. Core(0), .. Core(0)[..20]]));

        static byte[] Core(byte efficiency) => [0, 0, 0, 0, 48, 0, 0, 0, 1, efficiency, .. new byte[38]];
    }

    [Theory, InlineData(4, 10, 0.4), InlineData(8, 16, 0.5), InlineData(32, 4, 1), InlineData(1, 2, 1), InlineData(0, 8, 1)]
    public void A_small_machine_or_a_container_with_a_quota_begins_with_all_processors(int cores, int processors, double share) =>
        Assert.Equal(share, FastCores.ShareOf(cores, processors));
}
