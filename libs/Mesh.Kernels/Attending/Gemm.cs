using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Attending;

/// <summary>Products of single-precision matrices. Rows have a fixed length, so that their addresses cost no registers.</summary>
internal static unsafe class Gemm<V> where V : unmanaged, IVector<V>
{
    public const int RowLength = 128;

    /// <summary>Multiplies rows of <paramref name="depth"/> numbers by a strip of columns, which has a pair of vectors for each of them.</summary>
    /// <param name="adds">To what the results hold.</param>
    [MethodImpl(Inline)]
    public static void Multiply(float* rows, int count, Pair<V>* strip, int depth, float* results, bool adds)
    {
        for (; count > 0; count -= V.MaxTile, rows += V.MaxTile * RowLength, results += V.MaxTile * RowLength)
            switch (Math.Min(count, V.MaxTile))
            {
                case 1: Multiply<N1>(rows, strip, depth, results, adds); break;
                case 2: Multiply<N2>(rows, strip, depth, results, adds); break;
                case 3: Multiply<N3>(rows, strip, depth, results, adds); break;
                case 4: Multiply<N4>(rows, strip, depth, results, adds); break;
                case 5: Multiply<N5>(rows, strip, depth, results, adds); break;
                case 6: Multiply<N6>(rows, strip, depth, results, adds); break;
                case 7: Multiply<N7>(rows, strip, depth, results, adds); break;
                default: Multiply<N8>(rows, strip, depth, results, adds); break;
            }
    }

    [MethodImpl(Kernel)]
    private static void Multiply<N>(float* rows, Pair<V>* strip, nint depth, float* results, bool adds) where N : struct, IConstant
    {
        Accumulators<V, N> tile = default;
        if (adds)
            tile.Each(new Load(results));
        for (var end = strip + depth; strip < end; strip++, rows++)
            tile.Each(new Step(*strip, rows));
        tile.Each(new Store(results));
    }

    [method: MethodImpl(Inline)]
    private readonly struct Load(float* results) : IRowStep<V>
    {
        [MethodImpl(Inline)] public void Apply(ref Pair<V> sums, nint row) => sums = *(Pair<V>*)(results + row * RowLength);
    }

    [method: MethodImpl(Inline)]
    private readonly struct Step(Pair<V> columns, float* rows) : IRowStep<V>
    {
        [MethodImpl(Inline)] public void Apply(ref Pair<V> sums, nint row) => sums.MultiplyAdd(columns, V.All(rows[row * RowLength]));
    }

    [method: MethodImpl(Inline)]
    private readonly struct Store(float* results) : IRowStep<V>
    {
        [MethodImpl(Inline)] public void Apply(ref Pair<V> sums, nint row) => *(Pair<V>*)(results + row * RowLength) = sums;
    }
}
