using System.Collections.Immutable;
using System.Numerics;

namespace Mesh.Ledger.Tree;

/// <summary>Enough of a Merkle tree to append to it and know its root: the roots of its complete subtrees, the largest first.</summary>
public sealed class CompactTree
{
    /// <exception cref="FormatException">A tree of this size has another number of complete subtrees.</exception>
    public CompactTree(long size, ImmutableArray<Hash> peaks) => (Size, Peaks) = size >= 0 && BitOperations.PopCount((ulong)size) == peaks.Length
        ? (size, peaks)
        : throw new FormatException($"A tree of {size} entries does not have {peaks.Length} complete subtrees.");

    public static CompactTree Empty { get; } = new(0, []);

    public long Size { get; }

    public ImmutableArray<Hash> Peaks { get; }

    public Hash Root => Size == 0 ? MerkleTree.Empty : Enumerable.Reverse(Peaks).Aggregate((right, left) => MerkleTree.Node(left, right));

    public CompactTree With(Hash leaf)
    {
        var kept = Peaks.Length;
        for (var size = Size; (size & 1) == 1; size >>= 1)
            leaf = MerkleTree.Node(Peaks[--kept], leaf);
        return new(Size + 1, [.. Peaks.AsSpan(0, kept), leaf]);
    }
}
