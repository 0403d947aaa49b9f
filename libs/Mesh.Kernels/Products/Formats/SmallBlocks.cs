using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

// The types with blocks of 32 weights. Of 16 bytes, the low halves are the first 16 weights, and the high halves the others.

/// <summary>A delta, and 4 bits for each weight.</summary>
internal struct Q4_0 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 18;
    public static int Zero => 8;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> => panel.PutDelta(block.HalfAt(0));

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        var codes = block.At(2 + 4 * step);
        panel.Put(step, Words<V>.Low(codes));
        panel.Put(step + 4, Words<V>.High(codes));
    }
}

/// <summary>A delta, an offset, and 4 bits for each weight.</summary>
internal struct Q4_1 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 20;
    public static int Zero => 0;
    public static bool HasOffsets => true;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        panel.PutDelta(block.HalfAt(0));
        panel.PutOffset(block.HalfAt(2));
    }

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        var codes = block[1 + step];
        panel.Put(step, Words<V>.Low(codes));
        panel.Put(step + 4, Words<V>.High(codes));
    }
}

/// <summary>A delta, a word with the fifth bit of each weight, and their low 4 bits.</summary>
internal struct Q5_0 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 22;
    public static int Zero => 16;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> => panel.PutDelta(block.HalfAt(0));

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        V fifths = block.At(2) >>> 4 * (int)step, codes = block.At(6 + 4 * step);
        panel.Put(step, Words<V>.Low(codes) | Spread(fifths));
        panel.Put(step + 4, Words<V>.High(codes) | Spread(fifths >>> 16));
    }

    /// <summary>Moves each of the lowest four bits to the fifth bit of a byte.</summary>
    [MethodImpl(Inline)]
    private static V Spread<V>(V bits) where V : unmanaged, IVector<V> => (bits & V.All(15)) * V.All(0x02040810) & V.All(0x10101010);
}

/// <summary>A delta, and a signed byte for each weight.</summary>
internal struct Q8_0 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 34;
    public static int Zero => 128;
    public static bool IsWide => true;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> => panel.PutDelta(block.HalfAt(0));

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        panel.PutWide(step, block.At(2 + 4 * step) ^ V.All(unchecked((int)0x80808080)));
        panel.PutWide(step + 4, block.At(18 + 4 * step) ^ V.All(unchecked((int)0x80808080)));
    }
}

/// <summary>A delta, and for each weight one of 16 uneven levels.</summary>
internal struct IQ4_NL : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 18;
    public static int Zero => 128;
    public static bool IsWide => true;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> => panel.PutDelta(block.HalfAt(0));

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V> =>
        PutLevels(panel, step, block.At(2 + 4 * step));

    /// <summary>The levels are -127, -104, -83, -65, -49, -35, -22, -10, 1, 13, 25, 38, 53, 69, 89 and 113.</summary>
    [MethodImpl(Inline)]
    public static void PutLevels<V>(Panel<V> panel, nint step, V indices) where V : unmanaged, IVector<V>
    {
        var levels = V.Table(0x76_6a_5d_4f_3f_2d_18_01, 0xf1_d9_c5_b5_a6_99_8d_81);
        panel.PutWide(step, V.Lookup(levels, Words<V>.Low(indices)));
        panel.PutWide(step + 4, V.Lookup(levels, Words<V>.High(indices)));
    }
}

/// <summary>A power of two in one byte, and 4 bits for each weight: a sign, and 0, 1, 2, 3, 4, 6, 8 or 12 halves.</summary>
internal struct MXFP4 : IFormat
{
    public static int Groups => 1;
    public static int BlockBytes => 17;
    public static int Zero => 12;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> =>
        panel.PutDelta(V.Multiply(block.At(0) << 24 >>> 1, V.All(0.5f)));

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        V levels = V.Table(0x18_14_12_10_0f_0e_0d_0c, 0x00_04_06_08_09_0a_0b_0c), indices = block.At(1 + 4 * step);
        panel.Put(step, V.Lookup(levels, Words<V>.Low(indices)));
        panel.Put(step + 4, V.Lookup(levels, Words<V>.High(indices)));
    }
}
