using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Mesh.Kernels.Vectors;

/// <summary>AVX-512, without VNNI.</summary>
[method: MethodImpl(Inline)]
internal readonly unsafe struct Zmm(Vector512<int> bits) : IVector<Zmm>
{
    private readonly Vector512<int> _bits = bits;

    public static int Lanes => 16;
    public static int MaxTile => 8;
    public static bool HasVnni => false;

    [MethodImpl(Inline)] public static Zmm All(int value) => new(Vector512.Create(value));
    [MethodImpl(Inline)] public static Zmm All(float value) => new(Vector512.Create(value).AsInt32());
    [MethodImpl(Inline)] public static Zmm LoadShorts(short* from) => new(Avx512F.ConvertToVector512Int32(Vector256.Load(from)));

    [MethodImpl(Inline)]
    public static void Transpose(byte** rows, nint offset, Zmm* words)
    {
        Quarters(rows, 0, offset, out var a0, out var a1, out var a2, out var a3);
        Quarters(rows, 8, offset, out var b0, out var b1, out var b2, out var b3);
        Join(a0, b0, words, 0);
        Join(a1, b1, words, 1);
        Join(a2, b2, words, 2);
        Join(a3, b3, words, 3);
    }

    [MethodImpl(Inline)] public static Zmm operator &(Zmm a, Zmm b) => new(a._bits & b._bits);
    [MethodImpl(Inline)] public static Zmm operator |(Zmm a, Zmm b) => new(a._bits | b._bits);
    [MethodImpl(Inline)] public static Zmm operator ^(Zmm a, Zmm b) => new(a._bits ^ b._bits);
    [MethodImpl(Inline)] public static Zmm operator +(Zmm a, Zmm b) => new(a._bits + b._bits);
    [MethodImpl(Inline)] public static Zmm operator *(Zmm a, Zmm b) => new(a._bits * b._bits);
    [MethodImpl(Inline)] public static Zmm operator <<(Zmm a, int bits) => new(a._bits << bits);
    [MethodImpl(Inline)] public static Zmm operator >>(Zmm a, int bits) => new(a._bits >> bits);
    [MethodImpl(Inline)] public static Zmm operator >>>(Zmm a, int bits) => new(a._bits >>> bits);

    [MethodImpl(Inline)]
    public static Zmm Bits(Zmm word, int shift, int mask) =>
        new(Avx512F.ShiftRightLogicalVariable(word._bits, Vector512.Create((uint)shift)) & Vector512.Create(mask));

    [MethodImpl(Inline)]
    public static Zmm Nibbles(Zmm word, bool areHigh) => new((areHigh ? word._bits >>> 4 : word._bits) & Vector512.Create(0x0f0f0f0f));

    [MethodImpl(Inline)]
    public static Zmm Across(Zmm* words, int bit) => new(
        Avx512F.ShiftRightLogicalVariable(words[0]._bits, Vector512.Create((uint)bit))
        | Avx512F.ShiftLeftLogicalVariable(words[1]._bits, Vector512.Create((uint)(32 - bit))));

    [MethodImpl(Inline)] public static Zmm Table(ulong low, ulong high) => new(Vector512.Create(low, high, low, high, low, high, low, high).AsInt32());
    [MethodImpl(Inline)] public static Zmm Lookup(Zmm table, Zmm indices) => new(Avx512BW.Shuffle(table._bits.AsByte(), indices._bits.AsByte()).AsInt32());

    [MethodImpl(Inline)]
    public static Zmm Dot(Zmm sums, Zmm weights, Zmm inputs) =>
        new((sums._bits.AsInt16() + Avx512BW.MultiplyAddAdjacent(weights._bits.AsByte(), inputs._bits.AsSByte())).AsInt32());

    [MethodImpl(Inline)] public static Zmm Widen(Zmm sums, Zmm factor) => new(Avx512BW.MultiplyAddAdjacent(sums._bits.AsInt16(), factor._bits.AsInt16()));

    [MethodImpl(Inline)] public static Zmm ToFloat(Zmm integers) => new(Avx512F.ConvertToVector512Single(integers._bits).AsInt32());
    [MethodImpl(Inline)] public static Zmm Round(Zmm numbers) => new(Avx512F.ConvertToVector512Int32(numbers._bits.AsSingle()));
    [MethodImpl(Inline)] public static Zmm Add(Zmm a, Zmm b) => new((a._bits.AsSingle() + b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Zmm Subtract(Zmm a, Zmm b) => new((a._bits.AsSingle() - b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Zmm Multiply(Zmm a, Zmm b) => new((a._bits.AsSingle() * b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Zmm Min(Zmm a, Zmm b) => new(Avx512F.Min(a._bits.AsSingle(), b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Zmm Max(Zmm a, Zmm b) => new(Avx512F.Max(a._bits.AsSingle(), b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static float Sum(Zmm a) => Vector512.Sum(a._bits.AsSingle());

    [MethodImpl(Inline)]
    public static Zmm MultiplyAdd(Zmm a, Zmm b, Zmm addend) =>
        new(Avx512F.FusedMultiplyAdd(a._bits.AsSingle(), b._bits.AsSingle(), addend._bits.AsSingle()).AsInt32());

    [MethodImpl(Inline)]
    public static float Greatest(Zmm a) => Ymm<N0>.Greatest(Ymm<N0>.Max(new(a._bits.GetLower()), new(a._bits.GetUpper())));

    /// <summary>Of eight rows. The quarters of <paramref name="w0"/> are words 0 and 4 of the first four rows, and then of the others.</summary>
    [MethodImpl(Inline)]
    private static void Quarters(
        byte** rows, nint row, nint offset, out Vector512<long> w0, out Vector512<long> w1, out Vector512<long> w2, out Vector512<long> w3)
    {
        Vector512<int> a = Two(rows, row, offset), b = Two(rows, row + 1, offset);
        Vector512<int> c = Two(rows, row + 2, offset), d = Two(rows, row + 3, offset);
        Vector512<long> low = Avx512F.UnpackLow(a, b).AsInt64(), lower = Avx512F.UnpackLow(c, d).AsInt64();
        Vector512<long> high = Avx512F.UnpackHigh(a, b).AsInt64(), higher = Avx512F.UnpackHigh(c, d).AsInt64();
        (w0, w1) = (Avx512F.UnpackLow(low, lower), Avx512F.UnpackHigh(low, lower));
        (w2, w3) = (Avx512F.UnpackLow(high, higher), Avx512F.UnpackHigh(high, higher));
    }

    [MethodImpl(Inline)]
    private static Vector512<int> Two(byte** rows, nint row, nint offset) =>
        Vector256.Load((int*)(rows[row] + offset)).ToVector512Unsafe().WithUpper(Vector256.Load((int*)(rows[row + 4] + offset)));

    [MethodImpl(Inline)]
    private static void Join(Vector512<long> first, Vector512<long> second, Zmm* words, nint word)
    {
        words[word] = new(Avx512F.Shuffle4x128(first, second, 0b10_00_10_00).AsInt32());
        words[word + 4] = new(Avx512F.Shuffle4x128(first, second, 0b11_01_11_01).AsInt32());
    }
}
