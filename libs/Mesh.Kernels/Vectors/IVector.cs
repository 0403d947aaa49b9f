namespace Mesh.Kernels.Vectors;

/// <summary>A register of 32-bit lanes. Operators take the lanes as integers, and the methods of the last group as single-precision numbers.</summary>
internal unsafe interface IVector<V> where V : unmanaged, IVector<V>
{
    static abstract int Lanes { get; }

    /// <summary>So many pairs of sums stay in registers beside their operands.</summary>
    static abstract int MaxTile { get; }

    /// <summary>Whether <see cref="Dot"/> sums in 32 bits. Otherwise each lane has two sums of 16 bits, which wrap around.</summary>
    static abstract bool HasVnni { get; }

    static abstract V All(int value);
    static abstract V All(float value);
    static abstract V LoadShorts(short* from);

    /// <summary>Reads <c>Lanes / 2</c> words at an offset of each row. Vector <c>i</c> of the result has word <c>i</c> of every row.</summary>
    static abstract void Transpose(byte** rows, nint offset, V* words);

    static abstract V operator &(V a, V b);
    static abstract V operator |(V a, V b);
    static abstract V operator ^(V a, V b);
    static abstract V operator +(V a, V b);
    static abstract V operator *(V a, V b);
    static abstract V operator <<(V a, int bits);
    static abstract V operator >>(V a, int bits);
    static abstract V operator >>>(V a, int bits);

    /// <summary><c>word >>> shift &amp; mask</c>, for a shift that is no constant.</summary>
    static abstract V Bits(V word, int shift, int mask);

    /// <summary>The 32 bits from this one on, of two adjacent words.</summary>
    static abstract V Across(V* words, int bit);

    /// <summary>These 16 bytes, as often as they fit.</summary>
    static abstract V Table(ulong low, ulong high);

    /// <summary>Replaces each byte, from 0 to 15, by that byte of the table's 16 at the same place.</summary>
    static abstract V Lookup(V table, V indices);

    /// <summary>Adds the products of each lane's four unsigned weights and four signed inputs.</summary>
    static abstract V Dot(V sums, V weights, V inputs);

    /// <summary>The sums of <see cref="Dot"/> as one integer in each lane, times a factor. Sums of 16 bits each have their own.</summary>
    static abstract V Widen(V sums, V factor);

    static abstract V ToFloat(V integers);
    static abstract V Round(V numbers);
    static abstract V Add(V a, V b);
    static abstract V Subtract(V a, V b);
    static abstract V Multiply(V a, V b);
    static abstract V MultiplyAdd(V a, V b, V addend);

    /// <summary>Gives <paramref name="b"/> where one is no number, as does <see cref="Max"/>.</summary>
    static abstract V Min(V a, V b);
    static abstract V Max(V a, V b);
    static abstract float Sum(V a);
    static abstract float Greatest(V a);
}
