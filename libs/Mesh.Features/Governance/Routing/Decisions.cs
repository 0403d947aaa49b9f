using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Governance.Configurations;

namespace Mesh.Features.Governance.Routing;

/// <summary>A version of the configuration, with the files that are here of those that it names.</summary>
/// <param name="configuration">Null: nobody governs.</param>
/// <param name="gates">By their hashes.</param>
/// <param name="sharedModels">Their hashes.</param>
public sealed class Decisions(MeshConfiguration? configuration, IReadOnlyDictionary<string, GateModel> gates, IReadOnlyList<string> sharedModels)
{
    public static Decisions None { get; } = new(null, new Dictionary<string, GateModel>(), []);

    public MeshConfiguration? Configuration => configuration;

    public IReadOnlyDictionary<string, GateModel> Gates => gates;

    /// <summary>The expert that the canary admits, removes or releases.</summary>
    public ExpertId? Subject { get; } = configuration?.Canary?.Routing.Experts.Differences(configuration.Routing.Experts).Cast<ExpertId?>().FirstOrDefault();

    /// <summary>The expert that the canary admits, unless the control has one of that name.</summary>
    public ExpertSpec? Brought { get; } =
        configuration?.Canary?.Routing.Experts.Admitted.FirstOrDefault(spec => configuration!.Routing.Experts.Admitted.All(known => known.Id != spec.Id));

    /// <summary>Experts on trial, which nobody may meet under these decisions.</summary>
    public IReadOnlyList<ExpertId> Hidden { get; private init; } = [];

    public Decisions Hiding(IReadOnlyList<ExpertId> experts) => new(configuration, gates, sharedModels) { Hidden = experts };

    public void ApplyTo(RoutingSource routing, PoolKey pool) =>
        routing.Apply(configuration, pool, gates.GetValueOrDefault, sharedModels.Contains, Hidden);
}
