using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

// The types with blocks of 256 weights. One fills a panel.

/// <summary>Two deltas, a factor and a minimum of 6 bits for each group, and 4 bits for each weight.</summary>
internal struct Q4_K : IFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 144;
    public static int Zero => 0;
    public static bool HasOffsets => true;
    public static int GroupsOfPart => 2;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> => UnpackHead<V, Q4_K>(block, panel);

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        V first = block.Skip(8 * part)[4 + step], second = block.Skip(8 * part)[8 + step];
        panel.Put(step, Words<V>.Low(first));
        panel.Put(step + 4, Words<V>.Low(second));
        panel.Put(step, Words<V>.High(first), group: 1);
        panel.Put(step + 4, Words<V>.High(second), group: 1);
    }

    /// <summary>The last four groups have their low bits in the third word, and their high bits above those of the first four.</summary>
    [MethodImpl(Inline)]
    public static void UnpackHead<V, F>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> where F : struct, IFormat
    {
        V delta = block.HalfAt(0), minimumDelta = block.HalfAt(2) ^ V.All(int.MinValue), factors = block[1], minima = block[2];
        V lastFactors = Words<V>.Low(block[3]) | factors >>> 2 & V.All(0x30303030);
        V lastMinima = Words<V>.High(block[3]) | minima >>> 2 & V.All(0x30303030);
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
internal struct Q5_K : IFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 176;
    public static int Zero => 16;
    public static bool HasOffsets => true;
    public static int GroupsOfPart => 2;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V> => Q4_K.UnpackHead<V, Q5_K>(block, panel);

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        UnpackStep(block, part, step, panel);
        UnpackStep(block, part, step + 4, panel);
    }

    [MethodImpl(Inline)]
    private static void UnpackStep<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        V codes = block.Skip(8 * part)[12 + step], fifths = block[4 + step] >>> 2 * (int)part;
        panel.Put(step, Words<V>.Low(codes) | fifths << 4 & V.All(0x10101010));
        panel.Put(step, Words<V>.High(codes) | fifths << 3 & V.All(0x10101010), group: 1);
    }
}

/// <summary>The low 4 bits of each weight, their high 2 bits, a signed factor for each 16, and a delta.</summary>
internal struct Q6_K : IFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 210;
    public static int Zero => 32;
    public static int Steps => 4;
    public static int GroupsOfPart => 4;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        panel.PutDelta(block.HalfAt(208));
        for (var word = 48; word < 52; word++, panel = panel.Skip(2))
        {
            var factors = block[word];
            panel.PutFactor(0, factors << 24 >> 24);
            panel.PutFactor(1, factors << 16 >> 24);
            panel.Skip(1).PutFactor(0, factors << 8 >> 24);
            panel.Skip(1).PutFactor(1, factors >> 24);
        }
    }

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        UnpackStep(block, part, step, panel);
        UnpackStep(block, part, step + 4, panel);
    }

    [MethodImpl(Inline)]
    private static void UnpackStep<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        V first = block.Skip(16 * part)[step], second = block.Skip(16 * part)[8 + step], tops = block.Skip(8 * part)[32 + step];
        panel.Put(step, Words<V>.Low(first) | tops << 4 & V.All(0x30303030));
        panel.Put(step, Words<V>.Low(second) | tops << 2 & V.All(0x30303030), group: 1);
        panel.Put(step, Words<V>.High(first) | tops & V.All(0x30303030), group: 2);
        panel.Put(step, Words<V>.High(second) | tops >>> 2 & V.All(0x30303030), group: 3);
    }
}

/// <summary>A delta, the high 2 bits and the low 4 bits of each group's factor, and the levels of <see cref="IQ4_NL"/>.</summary>
internal struct IQ4_XS : IFormat
{
    public static int Groups => 8;
    public static int BlockBytes => 136;
    public static int Zero => 128;
    public static bool IsWide => true;

    [MethodImpl(Inline)]
    public static void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V>
    {
        panel.PutDelta(block.HalfAt(0));
        V tops = block[0] >>> 12, bottoms = block[1];
        for (var group = 0; group < 8; group++, tops >>>= 2, bottoms >>>= 4, panel = panel.Skip(1))
            panel.PutWideFactor((bottoms & V.All(15) | tops & V.All(0x30)) + V.All(-32));
    }

    [MethodImpl(Inline)]
    public static void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V> =>
        IQ4_NL.PutLevels(panel, step, block.Skip(4 * part)[2 + step]);
}
