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
    public static V Codes<V>(V* words, nint group, int step) where V : unmanaged, IVector<V> =>
        Words<V>.Nibble(words, 18 * group + 2, step);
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
    public static V Codes<V>(V* words, nint group, int step) where V : unmanaged, IVector<V> =>
        V.Bits((words + 5 * group)[1 + step % 4], step / 4 * 4, Words<V>.Nibbles);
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

    /// <summary>The product moves each of four bits to the fifth bit of a byte.</summary>
    [MethodImpl(Inline)]
    public static V Codes<V>(V* words, nint group, int step) where V : unmanaged, IVector<V> =>
        Words<V>.Nibble(words, 22 * group + 6, step)
        | V.Bits(Words<V>.At(words, 22 * group + 2), 4 * step, 15) * V.All(0x02040810) & V.All(0x10101010);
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
    public static V Codes<V>(V* words, nint group, int step) where V : unmanaged, IVector<V> =>
        Words<V>.At(words, 34 * group + 2, step) ^ V.All(unchecked((int)0x80808080));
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
    public static V Codes<V>(V* words, nint group, int step) where V : unmanaged, IVector<V> =>
        Level(Words<V>.Nibble(words, 18 * group + 2, step));

    /// <summary>The levels are -127, -104, -83, -65, -49, -35, -22, -10, 1, 13, 25, 38, 53, 69, 89 and 113.</summary>
    [MethodImpl(Inline)]
    public static V Level<V>(V indices) where V : unmanaged, IVector<V> =>
        V.Lookup(V.Table(0x76_6a_5d_4f_3f_2d_18_01, 0xf1_d9_c5_b5_a6_99_8d_81), indices);
}

/// <summary>A power of two in one byte, and 4 bits for each weight: a sign, and 0, 1, 2, 3, 4, 6, 8 or 12 halves.</summary>
internal unsafe struct MXFP4 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 17;
    public static int Zero => 12;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> =>
        panel.PutDelta(V.Multiply(Words<V>.At(words, 17 * group) << 24 >>> 1, V.All(0.5f)));

    [MethodImpl(Inline)]
    public static V Codes<V>(V* words, nint group, int step) where V : unmanaged, IVector<V> =>
        V.Lookup(V.Table(0x18_14_12_10_0f_0e_0d_0c, 0x00_04_06_08_09_0a_0b_0c), Words<V>.Nibble(words, 17 * group + 1, step));
}
