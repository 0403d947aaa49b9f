using System.Collections.Immutable;
using Mesh.Contracts.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>The rows that the table shall have.</summary>
/// <param name="Specs">One for each replica, in order. The table puts the workers' first. Further replicas follow their expert.</param>
public sealed record WantedReplicas(IReadOnlyList<ExpertSpec> Specs)
{
    /// <summary>False while the catalogue is still to come.</summary>
    public bool IsComplete { get; init; } = true;

    /// <summary>True: new rows get no orders yet.</summary>
    public bool IsDeferred { get; init; }

    /// <summary>The card of the tokenizer that sets the default family; null: the first expert that writes text sets it.</summary>
    public ModelCard? Tokenizer { get; init; }

    /// <inheritdoc cref="Catalogue.Folders"/>
    public IReadOnlyList<IReadOnlyList<ExpertId>> Folders { get; init; } = [];

    /// <summary>The bundled models, where they only fill in until the user has a model.</summary>
    public ImmutableHashSet<ExpertId> Bundled { get; init; } = [];

    /// <summary>Experts that are in quarantine or only being tried. They do not take the place of <see cref="Bundled"/>.</summary>
    public IReadOnlyList<ExpertId> Withheld { get; init; } = [];

    /// <summary>Experts that only checks ask. They have no vote, and no name but their id.</summary>
    public ImmutableHashSet<ExpertId> OnTrial { get; init; } = [];

    /// <summary>The experts of created models with an adapter or a template. They answer only by name.</summary>
    public ImmutableHashSet<ExpertId> Variants { get; init; } = [];

    /// <summary>The only members of the default ensemble, by a vote. Empty: the mesh chooses them.</summary>
    public IReadOnlyList<ExpertId> Voters { get; init; } = [];

    /// <summary>By expert. The table gives each to all trusted replicas of its expert.</summary>
    public IReadOnlyDictionary<ExpertId, ModelTuning> Tunings { get; init; } = new Dictionary<ExpertId, ModelTuning>();

    /// <summary>The example questions that people gave. They go over those of a card.</summary>
    public IReadOnlyDictionary<ExpertId, ExampleQuestions> Examples { get; init; } = new Dictionary<ExpertId, ExampleQuestions>();

    /// <summary>The replicas that <see cref="FleetWorker.ReplicaOf"/> names stay on these workers.</summary>
    public IReadOnlyList<FleetWorker> FleetWorkers { get; init; } = [];

    /// <summary>What replicas were before the last restart.</summary>
    public IReadOnlyDictionary<ExpertId, KnownModel> Known { get; init; } = new Dictionary<ExpertId, KnownModel>();

    /// <summary>Replicas on untrusted machines.</summary>
    public ImmutableHashSet<ExpertId> Untrusted { get; init; } = [];

    /// <summary>Replicas that stay loaded, but are in no pool.</summary>
    public ImmutableHashSet<ExpertId> Offline { get; init; } = [];

    /// <summary>Experts that a vote has admitted. They are loaded at once, whatever their family.</summary>
    public IReadOnlyList<ExpertSpec> Admitted { get; init; } = [];

    /// <summary>The default ensemble waits for the headers of these, if their rows are new.</summary>
    public ImmutableHashSet<ExpertId> Awaited { get; init; } = [];

    /// <summary>The servers whose models are in <see cref="Specs"/>.</summary>
    public ImmutableHashSet<ExpertId> ListedServers { get; init; } = [];

    /// <summary>An expert that begins anew even if it is the same.</summary>
    public ExpertId? Restarted { get; init; }

    /// <summary>Experts whose files have changed. Their hosts forget them, and they begin anew.</summary>
    public ImmutableHashSet<ExpertId> Outdated { get; init; } = [];
}
