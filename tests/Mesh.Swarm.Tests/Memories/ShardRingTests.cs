using Mesh.Swarm.Memories;

namespace Mesh.Swarm.Tests.Memories;

public sealed class ShardRingTests
{
    private static readonly Guid[] Ids = [.. Enumerable.Range(0, 10_000).Select(i => new Guid(i, 0, 0, new byte[8]))];

    [Fact]
    public void An_eleventh_shard_takes_about_its_share_and_nothing_else_moves()
    {
        var (before, after) = (new ShardRing(10), new ShardRing(11));

        var moved = Ids.SelectMany(id => after.Owners(id, 3).Except(before.Owners(id, 3))).ToList();

        Assert.Equal([10], moved.Distinct());
        Assert.Equal(1 / 11.0, moved.Count / (3.0 * Ids.Length), tolerance: 0.02);
    }

    [Fact]
    public void Copies_are_in_different_shards_and_evenly_spread()
    {
        var ring = new ShardRing(10);

        Assert.All(Ids, id => Assert.Equal(3, ring.Owners(id, 3).Distinct().Count()));
        Assert.All(Ids.SelectMany(id => ring.Owners(id, 3)).CountBy(shard => shard), shard => Assert.InRange(shard.Value, 2400, 3600));
        Assert.Equal([0, 1], new ShardRing(2).Owners(Ids[0], 3).Order());
    }
}
