using Mesh.Ensemble;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Phases;
using Mesh.Serving.Answers;

namespace Router.Api.Features;

/// <summary>What one session is answered with under people's decisions. Governance makes it, and learning reads it.</summary>
internal sealed record SessionSnapshot(EnsembleOptions Options, GateModel? GateModel, long Version, Arm Arm, PhaseStatus Phase, LearningSettings? Learning)
    : RoutingSnapshot(Options, GateModel), IGovernedRouting
{
    bool IGovernedRouting.IsCandidate => Arm == Arm.Candidate;
    int? IGovernedRouting.EffectivePhase => Phase.Effective;
    bool IGovernedRouting.IsDegraded => Phase.IsDegraded;
}

/// <summary>The sides of a canary.</summary>
internal enum Arm
{
    Control,
    Candidate,
}
