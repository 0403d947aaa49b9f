using Mesh.Contracts.Experts;

namespace Mesh.Runner.Experts;

/// <summary>What a runner knows of the votes on one replica.</summary>
/// <param name="Ordered">The <see cref="ExpertSpec.Tuning"/> of the last order.</param>
/// <param name="OfMachine">What a joined machine has heard from its home. The orders of its routers carry none.</param>
public sealed record HostedTuning(ModelTuning? Ordered, ModelTuning? OfMachine)
{
    public ModelTuning? Wanted => OfMachine ?? Ordered;

    /// <summary>What was wanted when the replica came up.</summary>
    public ModelTuning? Applied { get; } = OfMachine ?? Ordered;

    public bool IsApplied => ModelTuning.LoadAlike(Applied, Wanted);
}
