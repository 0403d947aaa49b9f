using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Pools;

/// <summary>
/// Draws the experts that one request to a large ensemble considers, so that nothing after it depends on the size of the mesh: those that the gate knows, those that have
/// read the conversation, and the next ones in turn. The token loop chooses among them. Safe for concurrent use.
/// </summary>
internal sealed class MemberDraw
{
    /// <summary>An ensemble of up to so many experts is considered whole.</summary>
    public const int MaxWhole = 32;

    /// <summary>So many are drawn for each one that may read the prompt, which leaves room to choose by load and to replace those that fail.</summary>
    private const int PerReader = 4;

    private long _next;

    /// <param name="all">The names of all experts, of any pool.</param>
    /// <param name="favourites">They are drawn besides.</param>
    /// <param name="memberOf">Null for one that cannot answer this request.</param>
    /// <param name="readers">See <see cref="Ensemble.EnsembleOptions.MaxReaders"/>.</param>
    /// <param name="key">See <see cref="Rotation.KeyOf"/>. Null: the request need not be repeatable.</param>
    public List<ExpertStatus> Draw(IReadOnlyList<ExpertId> all, IEnumerable<ExpertStatus> favourites, Func<ExpertId, ExpertStatus?> memberOf, int readers, ulong? key)
    {
        var drawn = favourites.ToList();
        var seen = drawn.Select(e => e.Id).ToHashSet();
        if (all.Count == 0)
            return drawn;
        var (start, stride, wanted) = ((long)((key ?? (ulong)Interlocked.Add(ref _next, readers)) % (ulong)all.Count), StrideOf(all.Count), drawn.Count + PerReader * readers);
        for (var i = 0; i < all.Count && drawn.Count < wanted; i++)
            if (all[(int)((start + i) * stride % all.Count)] is var name && seen.Add(name) && memberOf(name) is { } member)
                drawn.Add(member);
        return drawn;
    }

    /// <summary>Steps of this length reach every expert once. They are long, because machines that joined together often leave together.</summary>
    private static int StrideOf(int count)
    {
        var stride = Math.Max(1, (int)(count * 0.618));
        while (System.Numerics.BigInteger.GreatestCommonDivisor(stride, count) > 1)
            stride++;
        return stride;
    }
}
