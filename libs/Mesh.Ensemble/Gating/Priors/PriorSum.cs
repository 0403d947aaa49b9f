using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.Gating.Priors;

/// <summary>Two priors as one.</summary>
public sealed class PriorSum(IGatePrior first, IGatePrior second) : IGatePrior
{
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores)
    {
        first.Add(prompt, experts, scores);
        second.Add(prompt, experts, scores);
    }

    public float Vouches(ExpertPeer peer) => Math.Max(first.Vouches(peer), second.Vouches(peer));
}
