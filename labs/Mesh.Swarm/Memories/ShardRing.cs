using Mesh.Swarm.Units;

namespace Mesh.Swarm.Memories;

/// <summary>Consistent hashing (Karger et al. 1997): one more shard takes its share of the memories from the others, and nothing else moves.</summary>
public sealed class ShardRing
{
    private const int PointsPerShard = 128;

    private readonly ulong[] _points;
    private readonly int[] _owners;

    public ShardRing(int shards)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(shards);
        _points = [.. Enumerable.Range(0, shards * PointsPerShard).Select(i => SplitMix.Mix((ulong)i + 1))];
        _owners = [.. Enumerable.Range(0, _points.Length).Select(i => i / PointsPerShard)];
        Array.Sort(_points, _owners);
    }

    /// <summary>The different shards that keep a memory: as many as <paramref name="copies"/>, or all if there are fewer.</summary>
    public IReadOnlyList<int> Owners(Guid memory, int copies)
    {
        var found = Array.BinarySearch(_points, SplitMix.Mix(BitConverter.ToUInt64(memory.ToByteArray())));
        var owners = new List<int>(copies);
        for (var at = found < 0 ? ~found : found; owners.Count < Math.Min(copies, _points.Length / PointsPerShard); at++)
            if (!owners.Contains(_owners[at % _owners.Length]))
                owners.Add(_owners[at % _owners.Length]);
        return owners;
    }
}
