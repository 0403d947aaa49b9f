using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Attending;

/// <summary>
/// Converts cells of a cache to strips for <see cref="Gemm{V}"/>. A head's rows lie too far apart for the processor to foresee them,
/// so reading keys prefetches their values, and reading values prefetches the next keys.
/// </summary>
internal static unsafe class CacheStrip<V> where V : unmanaged, IVector<V>
{
    /// <summary>A lane is a cell, and the strip has a pair for each of <paramref name="length"/> numbers of the keys, from an offset on.</summary>
    [MethodImpl(Kernel)]
    public static void OfKeys(byte** keys, nint offset, nint length, Pair<V>* strip, byte** values)
    {
        Unsafe.SkipInit(out InlineArray8<V> scratch);
        var words = (V*)&scratch;
        for (nint half = 0; half < 2; half++, keys += V.Lanes, values += V.Lanes)
        {
            var to = (V*)strip + half;
            for (nint at = offset, end = offset + 2 * length; at < end; at += 2 * V.Lanes)
            {
                V.Transpose(keys, at, words);
                // Each step reads a part of a line of all its rows, and prefetches that line of the same part of the rows.
                var ahead = values + (at & 63) * V.Lanes / 64;
                for (nint word = 0; word < V.Lanes / 2; word++, to += 4)
                {
                    if (V.Lanes == 16 || word < 2)
                        Sse.Prefetch1(ahead[word] + (at & ~63));
                    (to[0], to[2]) = (Floats<V>.LowHalf(words[word]), Floats<V>.HighHalf(words[word]));
                }
            }
        }
    }

    /// <summary>A lane is a number of the values, from an offset on, and the strip has a pair for each cell.</summary>
    [MethodImpl(Kernel)]
    public static void OfValues(byte** values, nint offset, nint cells, Pair<V>* strip, byte** nextKeys)
    {
        for (nint cell = 0; cell < cells; cell++)
        {
            Sse.Prefetch1(nextKeys[cell] + offset);
            var from = (short*)(values[cell] + offset);
            strip[cell] = new(Floats<V>.LoadHalves(from), Floats<V>.LoadHalves(from + V.Lanes));
        }
    }
}
