using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>How people have voted to run experts and named ensembles.</summary>
public sealed record ModelVotes
{
    public IReadOnlyList<ModelTuning> Tunings { get; init; } = [];

    /// <summary>The experts that stay, by the name of their ensemble.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<ExpertId>> Ensembles { get; init; } = new Dictionary<string, IReadOnlyList<ExpertId>>();

    /// <summary>The names in <see cref="Tunings"/> that mean joined machines. The others mean workers.</summary>
    public IReadOnlyList<string> Joined { get; init; } = [];

    /// <param name="joined">The names of all joined machines.</param>
    public static ModelVotes Of(
        IReadOnlyList<ModelTuning> tunings, IReadOnlyDictionary<string, IReadOnlyList<ExpertId>> ensembles, IEnumerable<string>? joined) =>
        new() { Tunings = tunings, Ensembles = ensembles, Joined = [.. joined?.Intersect(tunings.SelectMany(one => one.Machines ?? [])) ?? []] };

    /// <summary>One for each named worker. Null: none is named.</summary>
    internal int? ReplicasOf(ExpertId expert) =>
        Tunings.FirstOrDefault(tuning => tuning.Expert == expert)?.Machines?.Except(Joined).Count() is > 0 and var count ? count : null;

    /// <summary>A vote whose experts have all left the ensemble has no effect.</summary>
    internal EnsembleSpec Narrow(EnsembleSpec ensemble) =>
        ensemble.Consensus is null && Ensembles.TryGetValue(ensemble.Name, out var voters) && ensemble.Experts.Any(voters.Contains)
            ? ensemble with { Experts = [.. ensemble.Experts.Where(voters.Contains)] }
            : ensemble;
}
