using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

/// <summary>Reads the fields of transposed blocks, which need not begin at a word. Offsets are in bytes.</summary>
internal static unsafe class Words<V> where V : unmanaged, IVector<V>
{
    public const int Nibbles = 0x0f0f0f0f;

    /// <summary>The four bytes from an offset on, or those so many words later.</summary>
    [MethodImpl(Inline)]
    public static V At(V* words, nint offset, int later = 0) => V.Across(words + (offset >> 2) + later, 8 * (int)(offset & 3));

    /// <summary>A half-precision number. That of a damaged file stays infinite, so that the results are no numbers either.</summary>
    [MethodImpl(Inline)]
    public static V Half(V* words, nint offset) =>
        Floats<V>.WithInfinities(Floats<V>.LowHalf(V.Bits(words[offset >> 2], 8 * (int)(offset & 2), -1)));

    /// <summary>Of the 16 bytes at an offset, the low halves are the first four steps, and the high halves the others.</summary>
    [MethodImpl(Inline)]
    public static V Nibble(V* words, nint offset, int step) => V.Bits(At(words, offset, step % 4), step / 4 * 4, Nibbles);
}
