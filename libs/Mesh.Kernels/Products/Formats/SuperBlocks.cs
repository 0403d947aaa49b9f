using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

// The types with blocks of 256 weights. One fills a panel.

/// <summary>Two deltas, a factor and a minimum of 6 bits for each group, and 4 bits for each weight. Two groups share 32 bytes.</summary>
internal unsafe struct Q4_K : IFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 144;
    public static int Zero => 0;
    public static bool HasOffsets => true;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> => UnpackHead<V, Q4_K>(words, panel);

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        V.Bits(L.Aligned(blocks, 8 * (group >> 1) + 4, step), 4 * (int)(group & 1), 0x0f0f0f0f);

    /// <summary>The last four groups have their low bits in the third word, and their high bits above those of the first four.</summary>
    [MethodImpl(Kernel)]
    public static void UnpackHead<V, F>(V* words, Panel<V> panel) where V : unmanaged, IVector<V> where F : struct, IFormat
    {
        V delta = Words<V>.Half(words, 0), minimumDelta = Words<V>.Half(words, 2) ^ V.All(int.MinValue), factors = words[1], minima = words[2];
        V lastFactors = V.Nibbles(words[3], areHigh: false) | factors >>> 2 & V.All(0x30303030);
        V lastMinima = V.Nibbles(words[3], areHigh: true) | minima >>> 2 & V.All(0x30303030);
        panel.PutDelta(delta);
        delta = V.Multiply(delta, V.All((float)F.Zero));
        for (var group = 0; group < 4; group++, panel = panel.Skip(1))
        {
            PutGroup<V, F>(panel, factors & V.All(63), minima & V.All(63), delta, minimumDelta);
            PutGroup<V, F>(panel.Skip(4), lastFactors & V.All(63), lastMinima & V.All(63), delta, minimumDelta);
            (factors, minima, lastFactors, lastMinima) = (factors >>> 8, minima >>> 8, lastFactors >>> 8, lastMinima >>> 8);
        }
    }

    /// <param name="zeroDelta">What is taken from each code is added to the offset in return.</param>
    [MethodImpl(Inline)]
    private static void PutGroup<V, F>(Panel<V> panel, V factor, V minimum, V zeroDelta, V minimumDelta)
        where V : unmanaged, IVector<V> where F : struct, IFormat
    {
        var offset = V.Multiply(V.ToFloat(minimum), minimumDelta);
        panel.PutFactor(0, factor);
        panel.PutOffset(F.Zero == 0 ? offset : V.MultiplyAdd(V.ToFloat(factor), zeroDelta, offset));
    }
}

/// <summary>As <see cref="Q4_K"/>, with 32 bytes before the weights that have a fifth bit for each group.</summary>
internal unsafe struct Q5_K : IFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 176;
    public static int Zero => 16;
    public static bool HasOffsets => true;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V> => Q4_K.UnpackHead<V, Q5_K>(words, panel);

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        V.Bits(L.Aligned(blocks, 8 * (group >> 1) + 12, step), 4 * (int)(group & 1), 0x0f0f0f0f)
        | V.Bits(L.Aligned(blocks, 4, step), (int)group, 0x01010101) << 4;
}

/// <summary>The low 4 bits of each weight, their high 2 bits, a signed factor for each 16, and a delta. Four groups share their bytes.</summary>
internal unsafe struct Q6_K : IFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 210;
    public static int Zero => 32;
    public static int Steps => 4;
    public static int HeadAt => 192;

    [MethodImpl(Kernel)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        panel.PutDelta(Words<V>.Half(words, 208));
        for (var word = 48; word < 52; word++, panel = panel.Skip(2))
        {
            var factors = words[word];
            panel.PutFactor(0, factors << 24 >> 24);
            panel.PutFactor(1, factors << 16 >> 24);
            panel.Skip(1).PutFactor(0, factors << 8 >> 24);
            panel.Skip(1).PutFactor(1, factors >> 24);
        }
    }

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        V.Bits(L.Aligned(blocks, 4 * (group & 4) + 8 * (group & 1), step), 2 * (int)(group & 2), 0x0f0f0f0f)
        | V.Bits(L.Aligned(blocks, 2 * (group & 4) + 32, step), 2 * (int)(group & 3), 0x03030303) << 4;
}

/// <summary>A delta, the high 2 bits and the low 4 bits of each group's factor, and the levels of <see cref="IQ4_NL"/>.</summary>
internal unsafe struct IQ4_XS : IWideFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 136;
    public static int Zero => 128;

    [MethodImpl(Kernel)]
    public static void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        panel.PutDelta(Words<V>.Half(words, 0));
        V tops = words[0] >>> 12, bottoms = words[1];
        for (; group < 8; group++, tops >>>= 2, bottoms >>>= 4, panel = panel.Skip(1))
            panel.PutWideFactor((bottoms & V.All(15) | tops & V.All(0x30)) + V.All(-32));
    }

    [MethodImpl(Inline)]
    public static V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V> =>
        L.AlignedNibbles(blocks, 4 * group + 2, step);

    [MethodImpl(Inline)] public static V Decode<V>(V stored, CodeBits bits) where V : unmanaged, IVector<V> => IQ4_NL.Decode(stored, bits);
}
