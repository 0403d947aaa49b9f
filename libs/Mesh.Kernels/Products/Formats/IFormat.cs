using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

/// <summary>
/// How a type of GGUF stores its weights. A weight is <c>delta * factor * (code - Zero) + offset</c>. A block has one delta,
/// each group of 32 weights has an offset, and each run of <see cref="Steps"/> has an integer factor.
/// </summary>
internal interface IFormat
{
    /// <summary>Groups of a block: 1, or 8 for a type that has factors.</summary>
    static abstract int Groups { get; }

    static abstract int BlockBytes { get; }

    /// <summary>The middle of the codes, unless their sums fit 16 bits as they are.</summary>
    static abstract int Zero { get; }

    static virtual bool HasOffsets => false;

    /// <summary>Of four weights each. A run's <c>2 * Steps</c> products of <c>code - Zero</c> and 127 must fit 16 bits.</summary>
    static virtual int Steps => 8;

    /// <summary>Where in a block the delta and the factors begin. They take at most 16 bytes at its start, and 32 elsewhere.</summary>
    static virtual int HeadAt => 0;

    /// <summary>Unpacks the delta, factors and offsets of the block that begins with a panel's group.</summary>
    /// <param name="words">The transposed bytes of several rows: each lane has four adjacent bytes of one row.</param>
    static abstract unsafe void UnpackHead<V>(V* words, nint group, Panel<V> panel) where V : unmanaged, IVector<V>;

    /// <summary>Codes of a panel's group, one in each byte. A wide format gives what it has stored for them.</summary>
    /// <param name="step">A constant from 0 to 7.</param>
    static abstract unsafe V Codes<V, L>(void* blocks, nint group, int step) where V : unmanaged, IVector<V> where L : struct, ILayout<V>;

    /// <summary>Turns what a wide format has stored into its codes, or into some of their bits.</summary>
    [MethodImpl(Inline)] static virtual V Decode<V>(V stored, CodeBits bits) where V : unmanaged, IVector<V> => stored;
}

/// <summary>Its codes take all eight bits. Two such products overflow 16 bits, so without VNNI the high and the low four each get a run.</summary>
/// <remarks>It is a type and no property, because the compiler inlines nothing into a branch that a test of types rules out.</remarks>
internal interface IWideFormat : IFormat;

internal enum CodeBits
{
    All,
    High,
    Low,

    /// <summary>All, less <see cref="IFormat.Zero"/>.</summary>
    Signed,
}
