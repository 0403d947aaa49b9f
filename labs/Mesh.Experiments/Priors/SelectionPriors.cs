using Mesh.Ensemble;
using Mesh.Ensemble.Gating;

namespace Mesh.Experiments.Priors;

public sealed class SelectionPriors : IPriorLab
{
    public IEnumerable<IGatePrior> PriorsOf(EnsembleOptions options, TimeProvider time) => Of(options, time);

    /// <inheritdoc cref="IPriorLab"/>
    public static IEnumerable<IGatePrior> Of(EnsembleOptions options, TimeProvider time)
    {
        if (options.Fatigue > 0)
            yield return new FatiguePrior(time, options.Fatigue);
        if (options.Exploration > 0)
            yield return new ExplorationPrior(time, options.Exploration, Random.Shared.Next());
    }
}
