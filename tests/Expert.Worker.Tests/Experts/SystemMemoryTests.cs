using Mesh.Runner.Experts;
using Mesh.Testing;

namespace Expert.Worker.Tests.Experts;

public sealed class SystemMemoryTests
{
    [Fact]
    public void Processes_without_a_limit_share_the_machines_memory()
    {
        var (host, container) = (Read("0::/user", ("user/memory.max", "max")), Read("4:memory:/docker/a", ("memory/memory.limit_in_bytes", "9223372036854771712")));
        Assert.Equal((8_192_000, host), (host.Bytes, container));
    }

    [Fact]
    public void Processes_under_one_limit_share_it()
    {
        var one = Read("0::/mesh/a", ("mesh/memory.max", "5000"), ("mesh/a/memory.max", "max"));
        var other = Read("0::/mesh/b", ("mesh/memory.max", "5000"), ("mesh/b/memory.max", "6000"));
        Assert.Equal((5000, one), (one.Bytes, other));
        Assert.NotEqual(Read("0::/").Id, one.Id);
    }

    [Fact]
    public void Containers_with_their_own_limits_differ()
    {
        var limit = ("memory/memory.limit_in_bytes", "5000");
        var (one, other) = (Read("4:memory:/docker/a", limit), Read("4:memory:/docker/b", limit));
        Assert.Equal((5000, 5000), (one.Bytes, other.Bytes));
        Assert.NotEqual(one.Id, other.Id);
    }

    private static SystemMemory Read(string group, params (string Path, string Text)[] limits)
    {
        using var root = new TemporaryFolder();
        Write("proc/sys/kernel/random/boot_id", "boot");
        Write("proc/meminfo", "MemTotal:       8000 kB");
        Write("proc/self/cgroup", group);
        foreach (var (path, text) in limits)
            Write($"sys/fs/cgroup/{path}", text);
        return SystemMemory.Read(root.Path);

        void Write(string path, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Join(root.Path, path))!);
            File.WriteAllText(Path.Join(root.Path, path), text + "\n");
        }
    }
}
