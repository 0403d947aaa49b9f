using Mesh.Inference.Native;
using Mesh.Inference.Offloading;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Offloading;

/// <summary>A card with 100 bytes for models. Each <see cref="GpuClaims"/> is one process.</summary>
public sealed class GpuMemoryTests : IDisposable
{
    private static readonly GpuDevice Card = new(0, "CUDA0", "card", "0000:01:00.0", GpuDevice.Margin + 100, SharesMemory: false);
    private static readonly LayerRun[] Runs = [new(0, 0, 2)];
    private readonly TemporaryFolder _folder = new();
    private long _free = Card.TotalBytes;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void What_one_worker_claims_is_missing_for_the_other_until_it_is_given_back()
    {
        var (first, second) = (Worker(), Worker());

        var claim = Assert.Single(first.InTurn(() => first.Claim(Runs, _ => 60)));
        Assert.Equal((40, 40), (first.Room()[0], second.Room()[0]));
        claim.Dispose();

        Assert.Equal((100, 100), (first.Room()[0], second.Room()[0]));
    }

    [Fact]
    public void The_claim_of_a_dead_process_does_not_count()
    {
        var claim = Assert.Single(Worker().Claim(Runs, _ => 60));
        var file = Assert.Single(Directory.GetFiles(_folder.Path));
        claim.Dispose();
        File.WriteAllText(file, "");

        Assert.Equal([100], Worker().Room());
        Assert.False(File.Exists(file));
    }

    [Fact]
    public void Other_programs_and_the_setting_lower_the_room()
    {
        Assert.Equal([30], Worker(limit: 30).Room());
        _free -= 80;
        Assert.Equal([20], Worker(limit: 30).Room());
    }

    [Fact]
    public void A_folder_that_cannot_be_written_leaves_the_own_claims()
    {
        var file = Path.Combine(_folder.Path, "file");
        File.WriteAllText(file, "");
        var memory = new GpuMemory([Card], new(Path.Combine(file, "gpu"), TimeProvider.System), 0, _ => _free);

        using var claim = Assert.Single(memory.InTurn(() => memory.Claim(Runs, _ => 60)));

        Assert.Equal([40], memory.Room());
    }

    [Fact]
    public void A_cache_grows_while_there_is_room()
    {
        var memory = Worker();
        using (var cache = new GpuCache(memory, Runs, (cells, _) => new([0, 0], [cells], 10)))
        {
            Assert.True(cache.TryHold(50, 1));
            Assert.True(cache.TryHold(20, 1));
            Assert.Equal(60, cache.Bytes);
            Assert.True(cache.TryHold(90, 1));
            Assert.False(cache.TryHold(91, 1));
            Assert.Equal([0], memory.Room());
        }
        Assert.Equal([100], memory.Room());
    }

    private GpuMemory Worker(long limit = 0) => new([Card], new(_folder.Path, TimeProvider.System), limit, _ => _free);
}
