using Mesh.Ensemble;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Phases;
using Router.Api.Features.Governance.Routing;

namespace Router.Api.Features;

/// <summary>What one session is answered with, and what a trace tells of it.</summary>
internal sealed record SessionSnapshot(EnsembleOptions Options, GateModel? Gate, long Version, Arm Arm, PhaseStatus Phase, LearningSettings? Learning)
    : RoutingSnapshot(Options, Gate);
