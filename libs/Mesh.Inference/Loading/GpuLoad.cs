using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Inference.Native;
using Mesh.Inference.Offloading;

namespace Mesh.Inference.Loading;

/// <summary>One attempt to load a model: it decides which layers go to which GPU, and holds the claim to the expert's cache there.</summary>
/// <param name="reason">Why the wish is smaller than it could be, as a sentence.</param>
internal sealed class GpuLoad(ExpertPlan plan, LayerWish wish, string? reason) : IDisposable
{
    private readonly GpuMemory _memory = new(
        wish.Max > 0 ? GpuDevices.All : [], GpuClaims.Open(plan.Options.GpuFolder, plan.Options.Time), plan.Options.GpuBudget, GpuDevices.FreeBytes);

    public LayerWish Wish => wish;

    /// <summary>For the next attempt, if this one fails.</summary>
    public LayerWish Fewer => wish.After(Layers, Placement.CpuExpertBlocks > 0);

    public GpuMemory Memory => _memory;

    /// <summary>Known once the weights are placed.</summary>
    public LayerPlacement Placement { get; private set; } = LayerPlacement.Cpu;

    /// <inheritdoc cref="LayerPlacement.Layers"/>
    public int Layers => Placement.Layers;

    /// <summary>Null while no layer is on a GPU.</summary>
    public GpuCache? Cache { get; private set; }

    /// <summary>For the first expert on these weights.</summary>
    /// <exception cref="ModelLoadException">Its budget counted on a GPU, and main memory cannot hold what is left over.</exception>
    public WeightsPlace PlaceWeights() => wish.Max == 0 ? Place((LayerPlacement.Cpu, default)) : _memory.InTurn(() => Place(plan.PlaceIn(_memory.Room(), wish)));

    /// <summary>For every expert, once the weights are loaded.</summary>
    public void Join(WeightsPlace weights)
    {
        if (Cache is not null)
            return;
        Take(weights.Placement);
        if (Cache?.TryHold(plan.UsualCache.Cells, plan.UsualCache.Sequences) == false)
            Cache.Hold(0, 0);
    }

    public Offload Describe()
    {
        var whole = plan.UsualLayers;
        var (sizes, withoutExperts) = (whole.WithoutExpertsOf(Placement.CpuExpertBlocks), Placement.LayersWithoutExperts(whole));
        var device = string.Join(", ", Placement.Runs.OrderBy(run => run.Gpu).Select(run => _memory.Devices[run.Gpu]).Select(gpu => $"{gpu.Name} ({gpu.Description})"));
        var why = reason ?? (Layers >= wish.Max && withoutExperts == 0 ? null : string.Create(
            CultureInfo.InvariantCulture, $"The whole model needs {whole.BytesOfLast(whole.Count) / 1e9:0.0#} GB of GPU memory, which is more than is free."));
        if (withoutExperts > 0)
            why = $"The expert tensors of {withoutExperts} {(withoutExperts == 1 ? "layer" : "layers")} are in main memory; attention and cache are on the GPU. {why}";
        return new(Layers > 0 ? device : Hardware.Cpu, Layers, sizes.Count, Placement.Runs.Sum(run => sizes.WeightsOf(run.First, run.Layers)) + (Cache?.Bytes ?? 0), why)
        {
            CpuExpertLayers = withoutExperts,
            CacheTokens = Cache?.Cells ?? 0,
        };
    }

    public void Dispose() => Cache?.Dispose();

    private WeightsPlace Place((LayerPlacement, CacheSize) choice)
    {
        var (placement, cache) = choice;
        var (runs, sizes) = (placement.Runs, plan.LayersWith(plan.Model.FirstCells, plan.Model.FirstSequences).WithoutExpertsOf(placement.CpuExpertBlocks));
        var left = plan.Model.MemoryBytes - runs.Sum(run => sizes.WeightsOf(run.First, run.Layers) + sizes.WorkOf(run.First, run.Layers));
        if ((wish.Max > 0 || reason is not null) && plan.Options.MachineBytes is > 0 and var machine && left > machine)
            throw new ModelLoadException($"It needs {left >> 20} MiB of main memory, and the machine has {machine >> 20} MiB. {reason ?? "Too little of it fits on the GPU."}");
        Take(placement);
        Cache?.Hold(cache.Cells, cache.Sequences);
        var split = new WeightsSplit(
            [.. runs.Select(run => (_memory.Devices[run.Gpu], run.Layers))], placement.CpuExpertBlocks, Layers == sizes.Count && placement.CpuExpertBlocks == 0);
        return new(placement, split, _memory.Claim(runs, run => sizes.WeightsOf(run.First, run.Layers)));
    }

    private void Take(LayerPlacement placement) => (Placement, Cache) = (
        placement, placement.Layers > 0 ? new(_memory, placement.Runs, (cells, sequences) => plan.LayersWith(cells, sequences).WithoutExpertsOf(placement.CpuExpertBlocks)) : null);
}

/// <summary>Where a model's weights lie. All experts that share them share this.</summary>
/// <param name="Split">The same, as llama.cpp is told.</param>
internal sealed record WeightsPlace(LayerPlacement Placement, WeightsSplit Split, IDisposable[] Claims) : IDisposable
{
    public void Dispose() => Array.ForEach(Claims, claim => claim.Dispose());
}
