using Mesh.Contracts.Experts;

namespace Mesh.Inference.Splitting;

/// <param name="Work">See <see cref="StageSizes.Work"/>.</param>
internal sealed record StageNeed(LayerRange Layers, long MemoryBytes, long DiskBytes, double Work)
{
    public PlannedStage In(StageRoom room) => new(room, Layers, MemoryBytes);
}

/// <summary>Every allowed stage, with what it needs for a context of so many tokens.</summary>
internal sealed class StageNeeds
{
    private readonly StageNeed[][] _from;

    public StageNeeds(StageSizes sizes, int tokens)
    {
        (Layers, Tokens) = (sizes.Model.Layers, tokens);
        _from = [.. Enumerable.Range(0, Layers).Select(first => Enumerable.Range(1, Layers - first).Select(count => new LayerRange(first, count)).Where(sizes.Model.Allows)
            .Select(range => new StageNeed(range, sizes.MemoryBytes(range, tokens), sizes.DiskBytes(range), sizes.Work(range))).OrderBy(need => need.MemoryBytes).ToArray())];
        (WholeBytes, WholeDiskBytes) = (sizes.MemoryBytes(new(0, Layers), tokens), sizes.DiskBytes(new(0, Layers)));
    }

    public int Layers { get; }

    public int Tokens { get; }

    /// <summary>Of one stage with all layers. Several take more together.</summary>
    public long WholeBytes { get; }

    public long WholeDiskBytes { get; }

    public IEnumerable<StageNeed> All => _from.SelectMany(needs => needs);

    /// <summary>The stages that begin with this layer, the least memory first.</summary>
    public StageNeed[] From(int first) => _from[first];

    public bool Fits(StageNeed need, StageRoom room) => need.MemoryBytes <= room.Bytes && need.DiskBytes <= room.DiskBytes && (!room.IsLocal || need.Layers.End == Layers);
}
