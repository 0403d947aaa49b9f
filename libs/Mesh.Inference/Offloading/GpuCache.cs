namespace Mesh.Inference.Offloading;

/// <summary>What one expert claims of its GPUs beside the weights. The claim grows with its KV cache, as long as there is room. Safe for concurrent use.</summary>
/// <param name="runs">Where its layers are.</param>
/// <param name="sizesOf">With a cache of so many cells and sequences.</param>
internal sealed class GpuCache(GpuMemory memory, IReadOnlyList<LayerRun> runs, Func<int, int, LayerSizes> sizesOf) : IDisposable
{
    private IDisposable[] _claims = [];
    private LayerSizes? _claimed;

    /// <summary>Bytes that are claimed.</summary>
    public long Bytes => _claimed is { } sizes ? runs.Sum(run => sizes.WorkOf(run.First, run.Layers)) : 0;

    /// <summary>Cells whose cache is part of <see cref="Bytes"/>.</summary>
    public int Cells { get; private set; }

    /// <summary>Claims for a cache of this size, whether there is room or not.</summary>
    public void Hold(int cells, int sequences) => memory.InTurn(() => Replace(sizesOf(cells, sequences), cells));

    /// <summary>A cache in main memory still needs its masks on the GPU, and room for a copy of one layer.</summary>
    public void HoldForMainMemory(int cells, int sequences)
    {
        var (full, empty) = (sizesOf(cells, sequences), sizesOf(0, 0));
        memory.InTurn(() => Replace(empty with { PerGpu = full.PerGpu + full.Cache.DefaultIfEmpty().Max() }, cells: 0));
    }

    /// <param name="batchBytes">What a larger batch adds on each GPU.</param>
    /// <returns>False: the GPUs have no room for a cache of this size, and the claim stays as it was.</returns>
    public bool TryHold(int cells, int sequences, long batchBytes = 0) => memory.InTurn(() =>
    {
        var sizes = SizesOf(cells, sequences, batchBytes);
        return runs.All(run => More(sizes, run) <= 0) || (HasRoom(sizes) && Replace(sizes, cells));
    });

    /// <summary>As <see cref="TryHold"/>, but it claims nothing.</summary>
    public bool HasRoom(int cells, int sequences, long batchBytes) => memory.InTurn(() => HasRoom(SizesOf(cells, sequences, batchBytes)));

    public void Dispose() => Array.ForEach(_claims, claim => claim.Dispose());

    private LayerSizes SizesOf(int cells, int sequences, long batchBytes)
    {
        var sizes = sizesOf(cells, sequences);
        return sizes with { PerGpu = sizes.PerGpu + batchBytes };
    }

    private bool HasRoom(LayerSizes sizes) => memory.Room() is var room && runs.All(run => More(sizes, run) <= room[run.Gpu]);

    private long More(LayerSizes sizes, LayerRun run) => sizes.WorkOf(run.First, run.Layers) - (_claimed?.WorkOf(run.First, run.Layers) ?? 0);

    private bool Replace(LayerSizes sizes, int cells)
    {
        Dispose();
        (_claims, _claimed, Cells) = (memory.Claim(runs, run => sizes.WorkOf(run.First, run.Layers)), sizes, cells);
        return true;
    }
}
