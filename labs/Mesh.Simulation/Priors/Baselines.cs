using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Experiments.Priors;

namespace Mesh.Simulation.Priors;

// The token loop asks a prior about one expert at a time, so those that compare experts look at the pool.

/// <summary>The most loaded expert falls back by the bound, an idle one not at all, the others in proportion.</summary>
public sealed class LeastOutstanding(IExpertPool pool, double bound) : IGatePrior
{
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores)
    {
        var most = 1;
        foreach (var expert in pool.Peers)
            most = Math.Max(most, expert.Load.Outstanding);
        for (var i = 0; i < experts.Length; i++)
            scores[i] -= bound * experts[i].Load.Outstanding / most;
    }
}

/// <summary>An expert falls back by what it has under way now, on the scale of fatigue: what is left of that without its dynamics.</summary>
public sealed class OutstandingShare(double bound) : IGatePrior
{
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores)
    {
        for (var i = 0; i < experts.Length; i++)
            scores[i] -= bound * experts[i].Load.Outstanding / (experts[i].Load.Outstanding + FatiguePrior.HalfLoad);
    }
}

/// <summary>Each expert is compared with another one, drawn at random: the more loaded of the two falls back by the bound.</summary>
public sealed class PowerOfTwoChoices(IExpertPool pool, double bound, Random random) : IGatePrior
{
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores)
    {
        for (var i = 0; i < experts.Length; i++)
            if (experts[i].Load.Outstanding > pool.Peers[random.Next(pool.Peers.Length)].Load.Outstanding)
                scores[i] -= bound;
    }
}

/// <summary>Experts come forward by the bound at random, on average <paramref name="epsilon"/> of them in a round.</summary>
public sealed class EpsilonGreedy(IExpertPool pool, double bound, double epsilon, Random random) : IGatePrior
{
    public void Add(ReadOnlySpan<int> prompt, ReadOnlySpan<ExpertPeer> experts, Span<double> scores)
    {
        for (var i = 0; i < experts.Length; i++)
            if (random.NextDouble() < epsilon / pool.Peers.Length)
                scores[i] += bound;
    }
}
