using Mesh.Governance.Canaries;

namespace Mesh.Features.Requests.Storage;

/// <summary>Counts by <see cref="LatencyBuckets"/>. Packed, they are each used bucket followed by its count. For one thread.</summary>
public sealed class LatencyCounts
{
    private readonly long[] _counts = new long[LatencyBuckets.Count];

    public static int[] Pack(IEnumerable<LatencyCounts> parts)
    {
        var (sum, packed) = (new long[LatencyBuckets.Count], new List<int>());
        foreach (var part in parts)
            for (var i = 0; i < sum.Length; i++)
                sum[i] += part._counts[i];
        for (var i = 0; i < sum.Length; i++)
            if (sum[i] > 0)
                packed.AddRange(i, (int)sum[i]);
        return [.. packed];
    }

    public void Add(TimeSpan elapsed, int count) => _counts[LatencyBuckets.Of(elapsed.TotalMilliseconds)] += count;

    public void Add(ReadOnlySpan<int> packed)
    {
        for (var i = 0; i + 1 < packed.Length; i += 2)
            _counts[Math.Clamp(packed[i], 0, _counts.Length - 1)] += packed[i + 1];
    }

    /// <summary>In milliseconds; 0 when nothing was counted.</summary>
    /// <param name="share">0 to 1.</param>
    public double Percentile(double share) => LatencyBuckets.At(_counts, Math.Max(1, (long)Math.Ceiling(share * _counts.Sum())));
}
