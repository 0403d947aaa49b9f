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

    private IReadOnlyList<LayerRun> _runs = [];

    public LayerWish Wish => wish;

    public GpuMemory Memory => _memory;

    /// <summary>Layers on GPUs, once the weights are placed.</summary>
    public int Layers => _runs.Sum(run => run.Layers);

    /// <summary>Null while no layer is on a GPU.</summary>
    public GpuCache? Cache { get; private set; }

    /// <summary>For the first expert on these weights.</summary>
    /// <exception cref="ModelLoadException">Its budget counted on a GPU, and main memory cannot hold what is left over.</exception>
    public WeightsPlace PlaceWeights() => wish.Max == 0 ? Place([]) : _memory.InTurn(() => Place(LayerFit.Fit(plan.UsualLayers, _memory.Room(), wish.Max, wish.IsExact)));

    /// <summary>For every expert, once the weights are loaded.</summary>
    public void Join(WeightsPlace weights)
    {
        if (Cache is not null)
            return;
        Take(weights.Runs);
        if (Cache?.TryHold(plan.UsualCells, plan.Model.FirstSequences) == false)
            Cache.Hold(0, 0);
    }

    public Offload Describe()
    {
        var sizes = plan.UsualLayers;
        var device = string.Join(", ", _runs.OrderBy(run => run.Gpu).Select(run => _memory.Devices[run.Gpu]).Select(gpu => $"{gpu.Name} ({gpu.Description})"));
        var shortage = Layers >= wish.Max ? null : string.Create(
            CultureInfo.InvariantCulture, $"The whole model needs {sizes.BytesOfLast(sizes.Count) / 1e9:0.0#} GB of GPU memory, which is more than is free.");
        return new(Layers > 0 ? device : Hardware.Cpu, Layers, sizes.Count, _runs.Sum(run => sizes.WeightsOf(run.First, run.Layers)) + (Cache?.Bytes ?? 0), reason ?? shortage);
    }

    public void Dispose() => Cache?.Dispose();

    private WeightsPlace Place(LayerRun[] runs)
    {
        var sizes = plan.UsualLayers;
        var left = plan.Model.MemoryBytes - runs.Sum(run => sizes.WeightsOf(run.First, run.Layers) + sizes.WorkOf(run.First, run.Layers));
        if ((wish.Max > 0 || reason is not null) && plan.Options.MachineBytes is > 0 and var machine && left > machine)
            throw new ModelLoadException($"It needs {left >> 20} MiB of main memory, and the machine has {machine >> 20} MiB. {reason ?? "Too little of it fits on the GPU."}");
        Take(runs);
        Cache?.Hold(plan.UsualCells, plan.Model.FirstSequences);
        return new(runs, [.. runs.Select(run => (_memory.Devices[run.Gpu], run.Layers))], _memory.Claim(runs, run => sizes.WeightsOf(run.First, run.Layers)));
    }

    private void Take(IReadOnlyList<LayerRun> runs) => (_runs, Cache) = (runs, runs.Count > 0 ? new(_memory, runs, plan.LayersWith) : null);
}

/// <summary>Where a model's weights lie. All experts that share them share this.</summary>
/// <param name="Gpus">The same runs, as llama.cpp is told.</param>
internal sealed record WeightsPlace(IReadOnlyList<LayerRun> Runs, IReadOnlyList<(GpuDevice Device, int Layers)> Gpus, IDisposable[] Claims) : IDisposable
{
    public void Dispose() => Array.ForEach(Claims, claim => claim.Dispose());
}
