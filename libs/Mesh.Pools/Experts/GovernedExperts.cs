using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>What people govern. It goes over the catalogue and over what was registered by hand.</summary>
/// <param name="Admitted">Each takes the place of another expert with its name.</param>
public sealed record GovernedExperts(IReadOnlyList<ExpertSpec> Admitted, IReadOnlyList<ExpertId> Removed)
{
    public IReadOnlyList<JoinedExpert> Joined { get; init; } = [];

    /// <summary>Those that are in quarantine or only being tried. A server among them brings no models.</summary>
    public IReadOnlyList<ExpertId> Withheld { get; init; } = [];

    /// <summary>The numbers of replicas that people have voted for. They go over those of the specifications.</summary>
    public IReadOnlyDictionary<ExpertId, int> Replicas { get; init; } = new Dictionary<ExpertId, int>();

    public ModelVotes Models { get; init; } = new();

    public IReadOnlyList<GivenExamples> Examples { get; init; } = [];

    /// <summary>Each takes the place of a stored one with its name.</summary>
    public IReadOnlyList<NamedModel> Named { get; init; } = [];

    /// <inheritdoc cref="Mesh.Pools.Replicas.WantedReplicas.Voters"/>
    public IReadOnlyList<ExpertId> Voters { get; init; } = [];
}

/// <summary>An expert on a machine that joined.</summary>
/// <param name="IsOwn">The machine belongs to the people of the mesh.</param>
public sealed record JoinedExpert(ExpertSpec Spec, bool IsOwn);
