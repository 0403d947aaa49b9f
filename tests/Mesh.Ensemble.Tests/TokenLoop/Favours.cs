using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>A prior of 2 nats for one expert.</summary>
internal sealed class Favours(string expert) : IGatePrior
{
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores) => scores[0] += experts[0].Id.Value == expert ? 2 : 0;
}
