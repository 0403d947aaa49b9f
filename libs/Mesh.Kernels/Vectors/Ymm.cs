using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Mesh.Kernels.Vectors;

/// <summary>AVX2 with FMA.</summary>
/// <typeparam name="TVnni">1: also AVX-VNNI.</typeparam>
[method: MethodImpl(Inline)]
internal readonly unsafe struct Ymm<TVnni>(Vector256<int> bits) : IVector<Ymm<TVnni>> where TVnni : unmanaged, IConstant
{
    private readonly Vector256<int> _bits = bits;

    public Vector256<int> Integers { [MethodImpl(Inline)] get => _bits; }

    public static int Lanes => 8;
    public static int MaxTile => 4;
    public static bool HasVnni { [MethodImpl(Inline)] get => typeof(TVnni) == typeof(N1); }

    [MethodImpl(Inline)] public static Ymm<TVnni> All(int value) => new(Vector256.Create(value));
    [MethodImpl(Inline)] public static Ymm<TVnni> All(float value) => new(Vector256.Create(value).AsInt32());
    [MethodImpl(Inline)] public static Ymm<TVnni> LoadShorts(short* from) => new(Avx2.ConvertToVector256Int32(from));

    [MethodImpl(Inline)]
    public static void Transpose(byte** rows, nint offset, Ymm<TVnni>* words)
    {
        Vector256<int> a = Two(rows, 0, offset), b = Two(rows, 1, offset), c = Two(rows, 2, offset), d = Two(rows, 3, offset);
        Vector256<long> low = Avx2.UnpackLow(a, b).AsInt64(), lower = Avx2.UnpackLow(c, d).AsInt64();
        Vector256<long> high = Avx2.UnpackHigh(a, b).AsInt64(), higher = Avx2.UnpackHigh(c, d).AsInt64();
        words[0] = new(Avx2.UnpackLow(low, lower).AsInt32());
        words[1] = new(Avx2.UnpackHigh(low, lower).AsInt32());
        words[2] = new(Avx2.UnpackLow(high, higher).AsInt32());
        words[3] = new(Avx2.UnpackHigh(high, higher).AsInt32());
    }

    [MethodImpl(Inline)] public static Ymm<TVnni> operator &(Ymm<TVnni> a, Ymm<TVnni> b) => new(a._bits & b._bits);
    [MethodImpl(Inline)] public static Ymm<TVnni> operator |(Ymm<TVnni> a, Ymm<TVnni> b) => new(a._bits | b._bits);
    [MethodImpl(Inline)] public static Ymm<TVnni> operator ^(Ymm<TVnni> a, Ymm<TVnni> b) => new(a._bits ^ b._bits);
    [MethodImpl(Inline)] public static Ymm<TVnni> operator +(Ymm<TVnni> a, Ymm<TVnni> b) => new(a._bits + b._bits);
    [MethodImpl(Inline)] public static Ymm<TVnni> operator *(Ymm<TVnni> a, Ymm<TVnni> b) => new(a._bits * b._bits);
    [MethodImpl(Inline)] public static Ymm<TVnni> operator <<(Ymm<TVnni> a, int bits) => new(a._bits << bits);
    [MethodImpl(Inline)] public static Ymm<TVnni> operator >>(Ymm<TVnni> a, int bits) => new(a._bits >> bits);
    [MethodImpl(Inline)] public static Ymm<TVnni> operator >>>(Ymm<TVnni> a, int bits) => new(a._bits >>> bits);

    [MethodImpl(Inline)]
    public static Ymm<TVnni> Bits(Ymm<TVnni> word, int shift, int mask) =>
        new(Avx2.ShiftRightLogicalVariable(word._bits, Vector256.Create((uint)shift)) & Vector256.Create(mask));

    [MethodImpl(Inline)]
    public static Ymm<TVnni> Nibbles(Ymm<TVnni> word, bool areHigh) => new((areHigh ? word._bits >>> 4 : word._bits) & Vector256.Create(0x0f0f0f0f));

    [MethodImpl(Inline)]
    public static Ymm<TVnni> Across(Ymm<TVnni>* words, int bit) => new(
        Avx2.ShiftRightLogicalVariable(words[0]._bits, Vector256.Create((uint)bit))
        | Avx2.ShiftLeftLogicalVariable(words[1]._bits, Vector256.Create((uint)(32 - bit))));

    [MethodImpl(Inline)] public static Ymm<TVnni> Table(ulong low, ulong high) => new(Vector256.Create(low, high, low, high).AsInt32());

    [MethodImpl(Inline)]
    public static Ymm<TVnni> Lookup(Ymm<TVnni> table, Ymm<TVnni> indices) => new(Avx2.Shuffle(table._bits.AsByte(), indices._bits.AsByte()).AsInt32());

    [MethodImpl(Inline)]
    public static Ymm<TVnni> Dot(Ymm<TVnni> sums, Ymm<TVnni> weights, Ymm<TVnni> inputs) => typeof(TVnni) == typeof(N1)
        ? new(AvxVnni.MultiplyWideningAndAdd(sums._bits, weights._bits.AsByte(), inputs._bits.AsSByte()))
        : new((sums._bits.AsInt16() + Avx2.MultiplyAddAdjacent(weights._bits.AsByte(), inputs._bits.AsSByte())).AsInt32());

    [MethodImpl(Inline)]
    public static Ymm<TVnni> Widen(Ymm<TVnni> sums, Ymm<TVnni> factor) => typeof(TVnni) == typeof(N1)
        ? new(sums._bits * factor._bits)
        : new(Avx2.MultiplyAddAdjacent(sums._bits.AsInt16(), factor._bits.AsInt16()));

    [MethodImpl(Inline)] public static Ymm<TVnni> ToFloat(Ymm<TVnni> integers) => new(Avx.ConvertToVector256Single(integers._bits).AsInt32());
    [MethodImpl(Inline)] public static Ymm<TVnni> Round(Ymm<TVnni> numbers) => new(Avx.ConvertToVector256Int32(numbers._bits.AsSingle()));
    [MethodImpl(Inline)] public static Ymm<TVnni> Add(Ymm<TVnni> a, Ymm<TVnni> b) => new((a._bits.AsSingle() + b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Ymm<TVnni> Subtract(Ymm<TVnni> a, Ymm<TVnni> b) => new((a._bits.AsSingle() - b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Ymm<TVnni> Multiply(Ymm<TVnni> a, Ymm<TVnni> b) => new((a._bits.AsSingle() * b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Ymm<TVnni> Min(Ymm<TVnni> a, Ymm<TVnni> b) => new(Avx.Min(a._bits.AsSingle(), b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static Ymm<TVnni> Max(Ymm<TVnni> a, Ymm<TVnni> b) => new(Avx.Max(a._bits.AsSingle(), b._bits.AsSingle()).AsInt32());
    [MethodImpl(Inline)] public static float Sum(Ymm<TVnni> a) => Vector256.Sum(a._bits.AsSingle());

    [MethodImpl(Inline)]
    public static Ymm<TVnni> MultiplyAdd(Ymm<TVnni> a, Ymm<TVnni> b, Ymm<TVnni> addend) =>
        new(Fma.MultiplyAdd(a._bits.AsSingle(), b._bits.AsSingle(), addend._bits.AsSingle()).AsInt32());

    [MethodImpl(Inline)]
    public static float Greatest(Ymm<TVnni> a)
    {
        var four = Sse.Max(a._bits.GetLower().AsSingle(), a._bits.GetUpper().AsSingle());
        var two = Sse.Max(four, Sse.MoveHighToLow(four, four));
        return Sse.Max(two, Sse3.MoveHighAndDuplicate(two)).ToScalar();
    }

    /// <summary>16 bytes from each of two places.</summary>
    [MethodImpl(Inline)]
    public static Vector256<int> Halves(byte* low, byte* high) =>
        Vector128.Load((int*)low).ToVector256Unsafe().WithUpper(Vector128.Load((int*)high));

    [MethodImpl(Inline)] private static Vector256<int> Two(byte** rows, nint row, nint offset) => Halves(rows[row] + offset, rows[row + 4] + offset);
}
