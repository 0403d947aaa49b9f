using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

// The types with blocks of 32 weights.

/// <summary>A delta, and 4 bits for each weight.</summary>
internal unsafe struct Q4_0 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 18;
    public static int Zero => 8;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> =>
        panel.PutDelta(Words<V>.Half(words, 18 * group));

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        L.Nibbles(blocks, 18 * group + 2, step);
}

/// <summary>A delta, an offset, and 4 bits for each weight.</summary>
internal unsafe struct Q4_1 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 20;
    public static int Zero => 0;
    public static bool HasOffsets => true;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        panel.PutDelta(Words<V>.Half(words + 5 * group, 0));
        panel.PutOffset(Words<V>.Half(words + 5 * group, 2));
    }

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        L.AlignedNibbles(blocks, 5 * group + 1, step);
}

/// <summary>A delta, a word with the fifth bit of each weight, and their low 4 bits.</summary>
internal unsafe struct Q5_0 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 22;
    public static int Zero => 16;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> =>
        panel.PutDelta(Words<V>.Half(words, 22 * group));

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        L.Nibbles(blocks, 22 * group + 6, step) | L.FifthBits(blocks, 22 * group + 2, step);
}

/// <summary>A delta, and a signed byte for each weight.</summary>
internal unsafe struct Q8_0 : IWideFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 34;
    public static int Zero => 128;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> =>
        panel.PutDelta(Words<V>.Half(words, 34 * group));

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        L.Bytes(blocks, 34 * group + 2, step);

    [MethodImpl(Inline)]
    public static V Decode<V>(V stored, CodeBits bits) where V : unmanaged, IVector<V> =>
        bits == CodeBits.Signed ? stored
        : bits == CodeBits.All ? stored ^ V.All(unchecked((int)0x80808080))
        : bits == CodeBits.High ? V.Nibbles(stored, areHigh: true) ^ V.All(0x08080808)
        : V.Nibbles(stored, areHigh: false);
}

/// <summary>A delta, and for each weight one of 16 uneven levels.</summary>
internal unsafe struct IQ4_NL : IWideFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 18;
    public static int Zero => 128;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> =>
        panel.PutDelta(Words<V>.Half(words, 18 * group));

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        L.Nibbles(blocks, 18 * group + 2, step);

    /// <summary>The levels are -127, -104, -83, -65, -49, -35, -22, -10, 1, 13, 25, 38, 53, 69, 89 and 113.</summary>
    [MethodImpl(Inline)]
    public static V Decode<V>(V stored, CodeBits bits) where V : unmanaged, IVector<V>
    {
        const ulong First = 0x76_6a_5d_4f_3f_2d_18_01, Last = 0xf1_d9_c5_b5_a6_99_8d_81, Low = 0x0f0f_0f0f_0f0f_0f0f;
        const ulong Signs = 0x8080_8080_8080_8080;
        return V.Lookup(
            bits == CodeBits.Signed ? V.Table(First ^ Signs, Last ^ Signs)
            : bits == CodeBits.All ? V.Table(First, Last)
            : bits == CodeBits.High ? V.Table(First >> 4 & Low, Last >> 4 & Low)
            : V.Table(First & Low, Last & Low),
            stored);
    }
}

/// <summary>A power of two in one byte, and 4 bits for each weight: a sign, and 0, 1, 2, 3, 4, 6, 8 or 12 halves.</summary>
internal unsafe struct MXFP4 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 17;
    public static int Zero => 12;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> =>
        panel.PutDelta(V.Multiply(V.Bits(words[17 * group >> 2], 8 * (int)(group & 3), 255) << 23, V.All(0.5f)));

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        V.Lookup(V.Table(0x18_14_12_10_0f_0e_0d_0c, 0x00_04_06_08_09_0a_0b_0c), L.Nibbles(blocks, 17 * group + 1, step));
}
