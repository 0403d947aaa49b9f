using Mesh.Contracts.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Learning;
using Mesh.Pools;

namespace Mesh.Features.Learning.Teaching;

/// <summary>Lets ratings earn an expert a vote. One without a vote gets them where people ask it by its name.</summary>
public sealed class RatedVotes(Learners learners, Regressions regressions) : IRatings
{
    public bool IsRatedAbove(RoutingSnapshot routing, ExpertId expert, ExpertId other) =>
        routing is SessionSnapshot { Options.Deterministic: false } session && learners.MethodOf(session) != LearningMethod.Off
        && regressions.For(session).Sums.IsRatedAbove(expert.Value, other.Value);
}
