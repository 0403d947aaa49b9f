using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

/// <summary>Reads a field of a group into a vector, with a byte for each weight. Offsets are in bytes.</summary>
internal unsafe interface ILayout<V> where V : unmanaged, IVector<V>
{
    /// <summary>32 bytes.</summary>
    static abstract V Bytes(void* blocks, nint offset, int step);

    /// <summary>As <see cref="Bytes"/>, where they begin at a word.</summary>
    static abstract V Aligned(void* blocks, nint word, int step);

    /// <summary>Of 16 bytes, first the low halves and then the high ones.</summary>
    static abstract V Nibbles(void* blocks, nint offset, int step);

    static abstract V AlignedNibbles(void* blocks, nint word, int step);

    /// <summary>32 bits, each of which becomes the fifth of a byte.</summary>
    static abstract V FifthBits(void* blocks, nint offset, int step);
}

/// <summary>Transposed blocks of several rows. A lane is a row, and has the four weights of one of the group's eight steps.</summary>
internal unsafe struct Words<V> : ILayout<V> where V : unmanaged, IVector<V>
{
    [MethodImpl(Inline)]
    public static V Bytes(void* blocks, nint offset, int step) => V.Across((V*)blocks + (offset >> 2) + step, 8 * (int)(offset & 3));

    [MethodImpl(Inline)] public static V Aligned(void* blocks, nint word, int step) => ((V*)blocks + word)[step];

    [MethodImpl(Inline)]
    public static V Nibbles(void* blocks, nint offset, int step) =>
        V.Nibbles(Bytes(blocks, offset, step % 4), areHigh: step > 3);

    [MethodImpl(Inline)]
    public static V AlignedNibbles(void* blocks, nint word, int step) => V.Nibbles(((V*)blocks + word)[step % 4], areHigh: step > 3);

    /// <summary>The product moves each of four bits to its byte.</summary>
    [MethodImpl(Inline)]
    public static V FifthBits(void* blocks, nint offset, int step) =>
        V.Bits(Bytes(blocks, offset, 0), 4 * step, 15) * V.All(0x02040810) & V.All(0x10101010);

    /// <summary>A half-precision number. That of a damaged file stays infinite, so that the results are no numbers either.</summary>
    [MethodImpl(Inline)]
    public static V Half(V* words, nint offset) =>
        Floats<V>.WithInfinities(Floats<V>.LowHalf(V.Bits(words[offset >> 2], 8 * (int)(offset & 2), -1)));
}

/// <summary>The blocks of one row, as a file has them. A vector has all steps of the group.</summary>
internal unsafe struct Row : ILayout<Ymm<N0>>
{
    [MethodImpl(Inline)] public static Ymm<N0> Bytes(void* blocks, nint offset, int step) => *(Ymm<N0>*)((byte*)blocks + offset);

    [MethodImpl(Inline)] public static Ymm<N0> Aligned(void* blocks, nint word, int step) => *(Ymm<N0>*)((int*)blocks + word);

    [MethodImpl(Inline)]
    public static Ymm<N0> Nibbles(void* blocks, nint offset, int step) => new(Vector256.Create(0x0f0f0f0f) & Avx2.ShiftRightLogicalVariable(
        Avx2.BroadcastVector128ToVector256((int*)((byte*)blocks + offset)), Vector256.Create(0u, 0, 0, 0, 4, 4, 4, 4)));

    [MethodImpl(Inline)] public static Ymm<N0> AlignedNibbles(void* blocks, nint word, int step) => Nibbles(blocks, 4 * word, step);

    [MethodImpl(Inline)]
    public static Ymm<N0> FifthBits(void* blocks, nint offset, int step)
    {
        const ulong Ones = 0x0101_0101_0101_0101;
        var bytes = Avx2.Shuffle(
            Avx2.BroadcastScalarToVector256((int*)((byte*)blocks + offset)).AsSByte(), Vector256.Create(0, Ones, 2 * Ones, 3 * Ones).AsSByte());
        var isClear = Avx2.CompareEqual(bytes & Vector256.Create(0x8040_2010_0804_0201).AsSByte(), Vector256<sbyte>.Zero);
        return new(Avx2.AndNot(isClear.AsInt32(), Vector256.Create(0x10101010)));
    }
}
