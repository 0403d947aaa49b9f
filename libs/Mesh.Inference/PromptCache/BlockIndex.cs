using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.PromptCache;

/// <summary>The tokens of one block of a text, and the hash of all before them.</summary>
internal readonly record struct BlockPlace(UInt128 Parent, int Start, int End);

/// <summary>What a store holds of a text.</summary>
/// <param name="Rows">From the text's start, without a gap.</param>
/// <param name="Covered">The tokens that these have in common with the text.</param>
/// <param name="States">Checkpoints and whole states, each with the tokens that it has in common with the text.</param>
internal sealed record Trail(List<Block> Rows, int Covered, List<(Block Block, int Common)> States)
{
    /// <summary>Those whose tokens the text begins with, the earliest first.</summary>
    public List<Block> CheckpointsToSave() =>
    [
        .. from state in States
           where state.Block is { Kind: BlockKind.Checkpoint, MayBeSaved: true } && state.Block.End <= Math.Min(state.Common, Covered)
           orderby state.Block.End
           select state.Block,
    ];
}

/// <summary>Finds blocks by a chain of hashes, as vLLM's prefix cache does. For one thread at a time.</summary>
internal sealed class BlockIndex(MemoryKind memory)
{
    /// <summary>A block is longer where it would end inside an image.</summary>
    public const int BlockTokens = 256;

    private readonly Dictionary<UInt128, Block> _named = [];
    private readonly Dictionary<UInt128, List<Block>> _children = [];

    public IReadOnlyCollection<Block> All => _named.Values;

    public static List<BlockPlace> PlacesOf(UInt128 model, ReadOnlySpan<int> text)
    {
        var places = new List<BlockPlace>();
        for (var (parent, start) = (model, 0); start < text.Length;)
        {
            var end = Math.Min(start + BlockTokens, text.Length);
            while (end < text.Length && ImageCells.WholeLength(text.Slice(end - 1, 1)) == 0)
                end++;
            places.Add(new(parent, start, end));
            (parent, start) = (Block.HashOf(parent, text[start..end]), end);
        }
        return places;
    }

    public Block? Find(UInt128 name) => _named.GetValueOrDefault(name);

    /// <summary>The full block of rows before this one that may be saved: its owner's, or else the public one.</summary>
    public Block? Before(Block block, ulong owner) => Find(block.Parent ^ Block.TagOf(new(owner, 0), block.Start)) ?? Find(block.Parent);

    /// <summary>The blocks that make this one needless.</summary>
    public List<Block> Covering(Block block) => ChildrenOf(block.Parent).FindAll(other => Covers(other, block));

    public List<Block> CoveredBy(Block block) => ChildrenOf(block.Parent).FindAll(other => Covers(block, other));

    public List<Block> ChildrenOf(UInt128 parent) => _children.GetValueOrDefault(parent) ?? [];

    public void Add(Block block)
    {
        _named.Add(block.Name, block);
        (_children[block.Parent] = ChildrenOf(block.Parent)).Add(block);
    }

    public void Remove(Block block)
    {
        _named.Remove(block.Name);
        if (_children[block.Parent].Remove(block) && _children[block.Parent].Count == 0)
            _children.Remove(block.Parent);
    }

    public Trail Follow(List<BlockPlace> places, ReadOnlySpan<int> text, CacheScope scope, Predicate<Block>? counts)
    {
        var (rows, covered, states) = (new List<Block>(), 0, new List<(Block, int)>());
        foreach (var (parent, start, _) in places)
        {
            var (best, hasGap) = ((Block?)null, covered < start);
            foreach (var block in ChildrenOf(parent))
            {
                var common = Math.Min(start + text[start..].CommonPrefixLength(block.Tokens), block.Scope.SharedWith(scope));
                if (common <= start || block.Start != start || counts?.Invoke(block) is false)
                    continue;
                if (block.Kind != BlockKind.Rows)
                {
                    if (block.Kind == BlockKind.Whole || memory.CanCut(memory.FirstSaved(block.End), block.End, common))
                        states.Add((block, common));
                }
                else if (!hasGap && (common > covered || (common == covered && block.State is not null)))
                {
                    (best, covered) = (block, common);
                }
            }
            if (best is not null)
                rows.Add(best);
        }
        return new(rows, covered, states);
    }

    private static bool Covers(Block longer, Block block) =>
        longer.Kind == block.Kind && longer.Tokens.AsSpan().StartsWith(block.Tokens) && block.End <= longer.Scope.SharedWith(block.Scope)
        && (longer.IsPublic || !block.IsPublic) && (longer.MayBeSaved || !block.MayBeSaved)
        && (longer.End == block.End || block.Kind != BlockKind.Checkpoint);
}
