using Mesh.Ensemble;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Phases;
using Mesh.Serving.Answers;

namespace Mesh.Features;

/// <summary>What one session is answered with under people's decisions. Governance makes it, and learning reads it.</summary>
public sealed record SessionSnapshot(EnsembleOptions Options, GateModel? GateModel, long Version, Arm Arm, PhaseStatus Phase, LearningSettings? Learning)
    : RoutingSnapshot(Options, GateModel), IGovernedRouting
{
    public PoolKey Pool { get; init; }

    bool IGovernedRouting.IsCandidate => Arm == Arm.Candidate;
    int? IGovernedRouting.EffectivePhase => Phase.Effective;
    bool IGovernedRouting.IsDegraded => Phase.IsDegraded;
}

/// <summary>A pool as decisions and ratings name it.</summary>
/// <param name="Family">Its hash; empty until the first header is read.</param>
public readonly record struct PoolKey(string Family, bool IsDefault)
{
    /// <param name="family">Null in what earlier releases stored, which belongs to the default pool.</param>
    public bool Is(string? family) => family is null ? IsDefault : family == Family;
}

/// <summary>The sides of a canary.</summary>
public enum Arm
{
    Control,
    Candidate,
}
