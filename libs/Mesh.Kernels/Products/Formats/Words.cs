using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

/// <summary>The transposed bytes of several rows. Each lane of a vector has four adjacent bytes of one row.</summary>
/// <param name="start">A constant offset in bytes, for a block that does not begin at a word.</param>
[method: MethodImpl(Inline)]
internal readonly unsafe struct Words<V>(V* words, nint start = 0) where V : unmanaged, IVector<V>
{
    /// <summary>For a block that begins at a word.</summary>
    public V this[nint word] { [MethodImpl(Inline)] get => words[word]; }

    [MethodImpl(Inline)] public Words<V> Skip(nint count) => new(words + count);

    /// <summary>The four bytes from any offset on.</summary>
    [MethodImpl(Inline)]
    public V At(nint offset)
    {
        var (word, bits) = ((start + offset) >> 2, 8 * (int)((start + offset) & 3));
        return bits == 0 ? words[word] : words[word] >>> bits | words[word + 1] << (32 - bits);
    }

    /// <summary>A half-precision number. That of a damaged file stays infinite, so that the results are no numbers either.</summary>
    [MethodImpl(Inline)]
    public V HalfAt(nint offset)
    {
        var word = words[(start + offset) >> 2];
        return Floats<V>.WithInfinities(Floats<V>.HighHalf(((start + offset) & 2) == 0 ? word << 16 : word));
    }

    [MethodImpl(Inline)] public static V Low(V word) => word & V.All(0x0f0f0f0f);

    [MethodImpl(Inline)] public static V High(V word) => word >>> 4 & V.All(0x0f0f0f0f);
}
