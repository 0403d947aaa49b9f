using Mesh.Ensemble.Routing;

namespace Mesh.Serving.Answers;

/// <summary>What a trace tells of the decisions that a <see cref="RoutingSnapshot"/> follows.</summary>
public interface IGovernedRouting
{
    /// <summary>The configuration's version; 0 where nobody governs.</summary>
    long Version { get; }

    /// <summary>The session tries a change in a canary.</summary>
    bool IsCandidate { get; }

    /// <summary>0 to 3; null where phases are not in use.</summary>
    int? EffectivePhase { get; }

    bool IsDegraded { get; }
}
