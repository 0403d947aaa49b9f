using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products.Formats;

/// <summary>
/// A panel holds 256 unpacked weights of each row of a strip, and stays in the first cache. Each of its groups is an array of pairs of vectors,
/// with these parts. A lane is a row, so no sum ever crosses lanes.
/// </summary>
internal static class Panel
{
    public const int Columns = 256, Groups = 8;
    public const int Delta = 0, Offset = 1, Factors = 2, Codes = 4, GroupLength = Codes + 17;
}

/// <summary>The first or the second vectors of a panel's pairs, from one of its groups on.</summary>
[method: MethodImpl(Inline)]
internal readonly unsafe struct Panel<V>(V* half) where V : unmanaged, IVector<V>
{
    public ref V this[nint part] { [MethodImpl(Inline)] get => ref half[2 * part]; }

    [MethodImpl(Inline)] public Panel<V> Skip(nint groups) => new(half + groups * (2 * Panel.GroupLength));

    [MethodImpl(Inline)] public void PutDelta(V delta) => half[2 * Panel.Delta] = delta;

    [MethodImpl(Inline)] public void PutOffset(V offset) => half[2 * Panel.Offset] = offset;

    /// <param name="run">Of the group: 0 or 1.</param>
    [MethodImpl(Inline)]
    public void PutFactor(nint run, V factor) =>
        half[2 * (Panel.Factors + run)] = V.HasVnni ? factor : V.Lookup(factor, V.Table(0x0504_0504_0100_0100, 0x0d0c_0d0c_0908_0908));

    /// <summary>See <see cref="IWideFormat"/>.</summary>
    [MethodImpl(Inline)]
    public void PutWideFactor(V factor)
    {
        PutFactor(0, V.HasVnni ? factor : factor << 4);
        if (!V.HasVnni)
            PutFactor(1, factor);
    }
}
