using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.Gating;

/// <summary>One additive part of what is believed of the experts beside a session's own evidence: people's standings, fatigue, exploration.</summary>
public interface IGatePrior
{
    /// <summary>Adds to <paramref name="scores"/>, one for each of <paramref name="experts"/>, in nats; finite, 0 is neutral.</summary>
    void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores);

    /// <summary>How far ratings bear the replica out for this question, 0 to 1. It counts as <see cref="ExpertStanding.Proven"/> does, if it is more.</summary>
    float Vouches(ExpertPeer peer) => 0;
}

/// <summary>The priors that <see cref="EnsembleOptions.Fatigue"/> and <see cref="EnsembleOptions.Exploration"/> turn on, new ones for each token loop.</summary>
public interface IPriorLab
{
    IEnumerable<IGatePrior> PriorsOf(EnsembleOptions options, TimeProvider time);
}
