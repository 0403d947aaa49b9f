using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products;

/// <summary>
/// Multiplies codes by one token's inputs as they are unpacked, which saves storing and loading each. It serves AVX-512, but no wide codes.
/// The result has the same bits as that of <see cref="Tile{V, F}"/>.
/// </summary>
internal unsafe struct SingleToken<V, F> : IGroupSink<V> where V : unmanaged, IVector<V> where F : struct, IFormat
{
    private V* _total;
    private int* _codes, _starts;
    private float* _block;
    private byte* _ahead;
    private V _sum;

    /// <summary>Of each group. They cover the half of a panel's bytes that transposing leaves.</summary>
    private static int Prefetches { [MethodImpl(Inline)] get => V.Lanes / (Unpacking<V, F>.PanelBytes > 144 ? 4 : 8); }

    /// <summary>Adds half a panel's share to the totals of its rows.</summary>
    /// <param name="heads">Scratch.</param>
    [MethodImpl(Kernel)]
    public static void Multiply(V* words, nint groups, Panel<V> heads, RoundedInputs* inputs, V* total, byte* ahead) =>
        Unpacking<V, F>.Unpack(words, groups, heads, new SingleToken<V, F>
        {
            _codes = (int*)inputs,
            _starts = (int*)inputs + RoundedInputs.StartsAt,
            _block = (float*)inputs,
            _total = total,
            _ahead = ahead,
        });

    [MethodImpl(Inline)]
    public void Take(Panel<V> group, V c0, V c1, V c2, V c3, V c4, V c5, V c6, V c7)
    {
        Prefetch(0);
        Prefetch(1);
        Prefetch(2);
        Prefetch(3);
        var first = Four(Start(0), 0, c0, c1, c2, c3);
        if (F.Steps == 4)
            Keep(group, 0, first);
        Keep(group, F.Steps == 4 ? 1 : 0, Four(F.Steps == 4 ? Start(1) : first, 4, c4, c5, c6, c7));
        _codes += 8;
        _starts += 2;
    }

    [MethodImpl(Inline)]
    public void EndBlock(Panel<V> block)
    {
        var total = V.MultiplyAdd(V.Multiply(V.ToFloat(_sum), block[Panel.Delta]), V.All(_block[RoundedInputs.DeltasAt]), *_total);
        if (F.HasOffsets)
            for (nint group = 0; group < F.Groups; group++, block = block.Skip(1))
                total = V.MultiplyAdd(block[Panel.Offset], V.All(_block[RoundedInputs.SumsAt + group]), total);
        *_total = total;
        _sum = default;
        _block++;
    }

    [MethodImpl(Inline)] private readonly V Start(int run) => F.Zero == 0 ? default : V.All(_starts[run]);

    [MethodImpl(Inline)]
    private readonly V Four(V sums, int step, V a, V b, V c, V d)
    {
        sums = V.Dot(sums, a, V.All(_codes[step]));
        sums = V.Dot(sums, b, V.All(_codes[step + 1]));
        sums = V.Dot(sums, c, V.All(_codes[step + 2]));
        return V.Dot(sums, d, V.All(_codes[step + 3]));
    }

    [MethodImpl(Inline)]
    private void Keep(Panel<V> group, int run, V sums) => _sum += V.Widen(sums, F.Groups > 1 ? group[Panel.Factors + run] : V.All(0x0001_0001));

    [MethodImpl(Inline)]
    private void Prefetch(int number)
    {
        if (number >= Prefetches)
            return;
        Sse.Prefetch0(_ahead);
        _ahead += Math.Min(64, V.Lanes * Unpacking<V, F>.PanelBytes / (2 * Panel.Groups * Prefetches));
    }
}
