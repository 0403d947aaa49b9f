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

    /// <summary>Its codes take all eight bits; see <see cref="Panel{V}.PutWide"/>.</summary>
    static virtual bool IsWide => false;

    /// <summary>So many groups share the bytes of their codes. They are a part of the block.</summary>
    static virtual int GroupsOfPart => 1;

    /// <summary>Unpacks the delta, factors and offsets.</summary>
    static abstract void UnpackHead<V>(Words<V> block, Panel<V> panel) where V : unmanaged, IVector<V>;

    /// <summary>Unpacks two steps of each group of a part: this one, from 0 to 3, and the one 4 later.</summary>
    /// <param name="panel">From the part's first group on.</param>
    static abstract void UnpackCodes<V>(Words<V> block, nint part, nint step, Panel<V> panel) where V : unmanaged, IVector<V>;
}
