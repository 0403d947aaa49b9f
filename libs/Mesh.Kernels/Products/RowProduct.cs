using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;
using V = Mesh.Kernels.Vectors.Ymm<Mesh.Kernels.Vectors.N0>;

namespace Mesh.Kernels.Products;

/// <summary>
/// Multiplies eight rows by one token's inputs with AVX2, and transposes only their sums. At this width, and for wide codes at any,
/// that is quicker than transposing the weights. The result has the same bits as that of <see cref="Tile{V, F}"/>.
/// </summary>
internal static unsafe class RowProduct<F> where F : struct, IFormat
{
    public const int Rows = 8;

    private static int PanelBytes { [MethodImpl(Inline)] get => Unpacking<V, F>.PanelBytes; }

    /// <param name="inputs">Of the first panel. The next lie <paramref name="stride"/> apart.</param>
    /// <param name="words">Scratch, as is <paramref name="heads"/>.</param>
    /// <param name="ahead">From here on it prefetches as much as it reads.</param>
    [MethodImpl(Kernel)]
    public static void Multiply(byte** rows, nint groups, RoundedInputs* inputs, nint stride, V* words, V* heads, V* totals, byte* ahead)
    {
        for (nint offset = 0; groups > 0; groups -= Panel.Groups, offset += PanelBytes, inputs += stride, ahead += Rows * PanelBytes)
        {
            if (F.Groups > 1)
            {
                V.Transpose(rows, offset + F.HeadAt, words + F.HeadAt / 4);
                if (F.HeadAt > 0)
                    V.Transpose(rows, offset + F.HeadAt + 16, words + F.HeadAt / 4 + 4);
                F.UnpackHead(words, 0, new Panel<V>(heads));
            }
            AddPanel(rows, offset, Math.Min(groups, Panel.Groups), inputs, new(heads), totals, ahead);
        }
    }

    /// <summary>Like steps stand together, because a processor looks only so far ahead for work that does not wait.</summary>
    [MethodImpl(Kernel)]
    private static void AddPanel(byte** rows, nint offset, nint groups, RoundedInputs* inputs, Panel<V> heads, V* totals, byte* ahead)
    {
        byte* r0 = rows[0] + offset, r1 = rows[1] + offset, r2 = rows[2] + offset, r3 = rows[3] + offset;
        byte* r4 = rows[4] + offset, r5 = rows[5] + offset, r6 = rows[6] + offset, r7 = rows[7] + offset;
        if (F.Groups == 1)
            for (var (at, place) = ((nint)0, heads); at < groups * F.BlockBytes; at += F.BlockBytes, place = place.Skip(1))
            {
                var firstWords = new V(Avx2.UnpackLow(
                    Avx2.UnpackLow(V.Halves(r0 + at, r4 + at), V.Halves(r1 + at, r5 + at)).AsInt64(),
                    Avx2.UnpackLow(V.Halves(r2 + at, r6 + at), V.Halves(r3 + at, r7 + at)).AsInt64()).AsInt32());
                F.UnpackHead(&firstWords, 0, place);
            }
        V total = *totals, block = default;
        var head = heads;
        for (nint group = 0; group < (F.Groups > 1 ? F.Groups : groups); group++, ahead += PanelBytes, head = head.Skip(1))
        {
            Prefetch(ahead);
            var codes = Vector256.Load((sbyte*)inputs + 32 * group);
            V c0 = Codes(r0, group), c1 = Codes(r1, group), c2 = Codes(r2, group), c3 = Codes(r3, group);
            V c4 = Codes(r4, group), c5 = Codes(r5, group), c6 = Codes(r6, group), c7 = Codes(r7, group);
            Vector256<int> d0 = Dot(c0, codes), d1 = Dot(c1, codes), d2 = Dot(c2, codes), d3 = Dot(c3, codes);
            Vector256<int> d4 = Dot(c4, codes), d5 = Dot(c5, codes), d6 = Dot(c6, codes), d7 = Dot(c7, codes);
            Vector256<long> e0 = Fold(d0, d1), e1 = Fold(d2, d3), e2 = Fold(d4, d5), e3 = Fold(d6, d7);
            Vector256<int> first = Fold(e0, e1), last = Fold(e2, e3);
            var sums = Widen(Avx2.Permute2x128(first, last, 0x20), Avx2.Permute2x128(first, last, 0x31), inputs, group, head);
            if (F.Groups > 1)
                block += sums;
            else
                total = Scale(sums, head, inputs, group, total);
        }
        *totals = F.Groups > 1 ? Scale(block, heads, inputs, 0, total) : total;
    }

    [MethodImpl(Inline)] private static V Codes(byte* row, nint group) => F.Codes<V, Row>(row, group, 0);

    [MethodImpl(Inline)]
    private static void Prefetch(byte* from)
    {
        Sse.Prefetch0(from);
        Sse.Prefetch0(from + 64);
        Sse.Prefetch0(from + 128);
        if (PanelBytes > 192)
            Sse.Prefetch0(from + 192);
        if (PanelBytes > 256)
            Sse.Prefetch0(from + 256);
    }

    /// <summary>A lane is a step. It has two sums of 16 bits, or one of 32 for wide codes, which lend their signs to the inputs.</summary>
    [MethodImpl(Inline)]
    private static Vector256<int> Dot(V codes, Vector256<sbyte> inputs)
    {
        if (!typeof(F).IsAssignableTo(typeof(IWideFormat)))
            return Avx2.MultiplyAddAdjacent(codes.Integers.AsByte(), inputs).AsInt32();
        var signed = F.Decode(codes, CodeBits.Signed).Integers.AsSByte();
        return Avx2.MultiplyAddAdjacent(Avx2.MultiplyAddAdjacent(Avx2.Abs(signed), Avx2.Sign(inputs, signed)), Vector256<short>.One);
    }

    /// <summary>After both folds, each half of a vector has four rows' sums of that half of the group.</summary>
    [MethodImpl(Inline)]
    private static Vector256<int> Fold(Vector256<long> a, Vector256<long> b) => Add(Avx2.UnpackLow(a, b).AsInt32(), Avx2.UnpackHigh(a, b).AsInt32());

    [MethodImpl(Inline)]
    private static Vector256<long> Fold(Vector256<int> a, Vector256<int> b) => Add(Avx2.UnpackLow(a, b), Avx2.UnpackHigh(a, b)).AsInt64();

    [MethodImpl(Inline)]
    private static Vector256<int> Add(Vector256<int> a, Vector256<int> b) =>
        typeof(F).IsAssignableTo(typeof(IWideFormat)) ? a + b : (a.AsInt16() + b.AsInt16()).AsInt32();

    /// <summary>Joins the sums of a group's halves, with their factors.</summary>
    [MethodImpl(Inline)]
    private static V Widen(Vector256<int> first, Vector256<int> second, RoundedInputs* inputs, nint group, Panel<V> head)
    {
        if (typeof(F).IsAssignableTo(typeof(IWideFormat)))
            return F.Groups > 1 ? new V(first + second) * (head[Panel.Factors + 1] >> 16) : new(first + second);
        return F.Steps == 4
            ? Run(first, inputs, group, 0, head) + Run(second, inputs, group, 1, head)
            : Run(Add(first, second), inputs, group, 0, head);
    }

    [MethodImpl(Inline)]
    private static V Run(Vector256<int> sums, RoundedInputs* inputs, nint group, int run, Panel<V> head) => V.Widen(
        new(F.Zero == 0 ? sums : Add(sums, Vector256.Create(((int*)inputs + RoundedInputs.StartsAt + run)[2 * group]))),
        F.Groups > 1 ? head[Panel.Factors + run] : V.All(0x0001_0001));

    /// <summary>Adds the block that begins with this group to the totals.</summary>
    [MethodImpl(Inline)]
    private static V Scale(V sums, Panel<V> head, RoundedInputs* inputs, nint group, V total)
    {
        total = V.MultiplyAdd(V.Multiply(V.ToFloat(sums), head[Panel.Delta]), V.All(((float*)inputs + RoundedInputs.DeltasAt)[group]), total);
        if (F.HasOffsets)
            for (nint part = 0; part < F.Groups; part++, head = head.Skip(1))
                total = V.MultiplyAdd(head[Panel.Offset], V.All(((float*)inputs + RoundedInputs.SumsAt)[group + part]), total);
        return total;
    }
}
