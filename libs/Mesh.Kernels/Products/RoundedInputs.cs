using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products;

/// <summary>A token's inputs for one panel, rounded to 8 bits with a delta for each block of the weights, as ggml rounds them.</summary>
internal unsafe struct RoundedInputs
{
    /// <summary>Its size and the places of its parts, in words of 32 bits.</summary>
    public const int DeltasAt = Panel.Columns / 4, SumsAt = DeltasAt + Panel.Groups, StartsAt = SumsAt + Panel.Groups, Words = StartsAt + 2 * Panel.Groups;

    /// <summary>Below this, the inverse of a delta may overflow. Such inputs count as 0.</summary>
    private const float Tiny = 1e-30f;

    public fixed sbyte Codes[Panel.Columns];
    public fixed float Deltas[Panel.Groups];

    /// <summary>Of each group's rounded inputs, for the weights' offsets.</summary>
    public fixed float Sums[Panel.Groups];

    /// <summary>
    /// What each run's sum begins with: its inputs times <c>-Zero</c>. Codes can then stay unsigned, as the multiplier wants them.
    /// A sum of 16 bits may wrap around on the way, and is right at the end.
    /// </summary>
    public fixed int Starts[2 * Panel.Groups];

    [MethodImpl(Kernel)]
    public static void Round<V, F>(float* from, int groups, RoundedInputs* to) where V : unmanaged, IVector<V> where F : struct, IFormat
    {
        for (var first = 0; first < groups; first += F.Groups)
        {
            var greatest = GreatestMagnitude(from + 32 * first, 32 * F.Groups);
            var delta = to->Deltas[first] = greatest / 127;
            var inverse = Vector256.Create(greatest > Tiny ? 127 / greatest : 0);
            for (var group = first; group < first + F.Groups; group++)
            {
                var codes = Codes32(from + 32 * group, inverse);
                codes.Store(to->Codes + 32 * group);
                // Each lane gets the two sums of its half of the group, as a run of four steps has them.
                var halves = Avx2.MultiplyAddAdjacent(Vector256<byte>.One, codes);
                halves += Avx2.Shuffle(halves.AsInt32(), 0b01_00_11_10).AsInt16();
                halves += Avx2.Shuffle(halves.AsInt32(), 0b10_11_00_01).AsInt16();
                var whole = halves.GetLower() + halves.GetUpper();
                if (F.HasOffsets)
                    to->Sums[group] = delta * Sse2.MultiplyAddAdjacent(whole, Vector128<short>.One).ToScalar();
                if (F.Steps == 4)
                    (to->Starts[2 * group], to->Starts[2 * group + 1]) = (Start<V>(halves.GetLower(), F.Zero), Start<V>(halves.GetUpper(), F.Zero));
                else if (typeof(F).IsAssignableTo(typeof(IWideFormat)) && !V.HasVnni)
                    (to->Starts[2 * group], to->Starts[2 * group + 1]) = (Start<V>(whole, F.Zero / 16), 0);
                else if (F.Zero != 0)
                    to->Starts[2 * group] = Start<V>(whole, F.Zero);
            }
        }
    }

    /// <summary>Compared as integers, a NaN is the greatest. So it reaches the delta, and the result.</summary>
    [MethodImpl(Inline)]
    private static float GreatestMagnitude(float* from, int count)
    {
        Vector256<int> even = default, odd = default, magnitude = Vector256.Create(int.MaxValue);
        for (var at = (int*)from; at < from + count; at += 16)
            (even, odd) = (Avx2.Max(even, Vector256.Load(at) & magnitude), Avx2.Max(odd, Vector256.Load(at + 8) & magnitude));
        even = Avx2.Max(even, odd);
        var four = Sse41.Max(even.GetLower(), even.GetUpper());
        var two = Sse41.Max(four, Sse2.Shuffle(four, 0b01_00_11_10));
        return Sse41.Max(two, Sse2.Shuffle(two, 0b10_11_00_01)).AsSingle().ToScalar();
    }

    [MethodImpl(Inline)]
    private static Vector256<sbyte> Codes32(float* from, Vector256<float> inverse)
    {
        var first = Avx2.PackSignedSaturate(Eight(from, inverse), Eight(from + 8, inverse));
        var second = Avx2.PackSignedSaturate(Eight(from + 16, inverse), Eight(from + 24, inverse));
        // Packing works on each half of a register by itself.
        return Avx2.PermuteVar8x32(Avx2.PackSignedSaturate(first, second).AsInt32(), Vector256.Create(0, 4, 1, 5, 2, 6, 3, 7)).AsSByte();
    }

    [MethodImpl(Inline)]
    private static Vector256<int> Eight(float* from, Vector256<float> inverse) => Avx.ConvertToVector256Int32(Vector256.Load(from) * inverse);

    [MethodImpl(Inline)]
    private static int Start<V>(Vector128<short> sums, int zero) where V : unmanaged, IVector<V> => V.HasVnni
        ? Sse2.MultiplyAddAdjacent(sums, Vector128.Create((short)-zero)).ToScalar()
        : (sums * Vector128.Create((short)-zero)).AsInt32().ToScalar();
}
