using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Inference;
using Mesh.Inference.Loading;
using Mesh.Inference.Splitting;
using Mesh.Runner.Experts;

namespace Mesh.Gateway;

/// <summary>A machine may join before any worker has inspected a model. The gateway then reads the header itself, and judges by its own budget.</summary>
internal sealed class SplitForecast(IExpertLoader loader, MemoryBudget budget, ModelRoots roots, HubModels hub)
{
    /// <returns>The same need, unless the model will be split.</returns>
    public NeededExpert Of(NeededExpert need)
    {
        try
        {
            var (spec, bytes) = roots.Resolve(need.Spec with { DraftModelPath = null, ProjectorPath = null }, HubModels.IsNamed(need.Spec) ? hub.Find(need.Spec) : null);
            if (Excess(spec, Math.Min(budget.BytesFor(spec, bytes), loader.ExpertBudget > 0 ? loader.ExpertBudget : long.MaxValue)) is not { } needed)
                return need;
            SplitModel.Open(spec.ModelPath);
            return need with { IsSplit = true, MemoryBytes = needed };
        }
        catch (Exception fault) when (fault is ModelLoadException or ExpertRefusedException or HubException or IOException or UnauthorizedAccessException)
        {
            return need;
        }
    }

    /// <returns>What it needs; null: it fits.</returns>
    private long? Excess(ExpertSpec spec, long maxBytes)
    {
        try
        {
            LlamaModel.Inspect(spec, (loader.Options ?? new()) with { MemoryBudget = maxBytes });
            return null;
        }
        catch (ModelLoadException fault) when (fault.NeededBytes > 0)
        {
            return fault.NeededBytes;
        }
    }
}
