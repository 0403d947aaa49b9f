using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;
using Mesh.Pools.Table;

namespace Mesh.Pools.Experts;

/// <summary>
/// The experts as people and the API see them, by name: those of the catalogue, those registered at run time, and those that people govern. It tells the table which
/// replicas are wanted, and reads their states from its snapshot. Safe for concurrent use.
/// </summary>
public sealed partial class ExpertDirectory(ReplicaTable table, ISpecStore store, TimeProvider time)
{
    private volatile ExpertLayers _layers = new();
    private volatile Dictionary<ExpertId, ExpertSpec> _entries = [];
    private volatile Dictionary<ExpertId, ExampleQuestions> _examples = [];
    private volatile ServerModelNames _serverNames = new([], []);
    private volatile Dictionary<ExpertId, string> _fileNames = [];
    private readonly TaskCompletionSource _storeRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>All replicas at one moment. Wait for its <see cref="ReplicaSnapshot.Replaced"/> to hear of a change.</summary>
    public ReplicaSnapshot Now => table.Now;

    /// <inheritdoc cref="ReplicaTable.Settled"/>
    public Task Settled => table.Settled;

    /// <inheritdoc cref="ExpertLayers.Catalogue"/>
    public Catalogue? Catalogue => _layers.Catalogue;

    /// <summary>The catalogue's, without the experts that a vote has left out.</summary>
    public IReadOnlyList<EnsembleSpec> Ensembles { get; private set; } = [];

    /// <inheritdoc cref="ReplicaTable.Workers"/>
    public IReadOnlyList<WorkerProfile> Workers => table.Workers;

    /// <inheritdoc cref="ReplicaSnapshot.IsStarting"/>
    public bool IsStarting => Now.IsStarting;

    /// <summary>Completes when the experts that were added at run time, such as pulled models, are known.</summary>
    public Task StoreRead => _storeRead.Task;

    /// <summary>Whether the catalogue, the store and the servers' lists have been read. Until then, experts are missing from the lists.</summary>
    public bool IsComplete => StoreRead.IsCompleted && Catalogue is not null && !Now.IsListing;

    /// <inheritdoc cref="ReplicaGroups.Experts"/>
    public IReadOnlyList<ExpertId> Experts => Now.Groups.Experts;

    /// <summary>Every replica under its own name, in order of registration. An expert's first replica has the expert's name.</summary>
    /// <remarks>The rows of servers, and of machines that only host stages, are no replicas.</remarks>
    public IReadOnlyList<ExpertStatus> List() => [.. Now.All.Where(row => !row.IsHost).Select(row => row.Status)];

    /// <summary>As <see cref="List"/>, and the servers too.</summary>
    public IReadOnlyList<ExpertStatus> ListWithServers() => [.. Now.All.Where(row => !row.IsHost || row.IsServer).Select(row => row.Status)];

    /// <inheritdoc cref="ReplicaSnapshot.Own"/>
    public IReadOnlyList<ExpertStatus> ListOwn() => [.. Now.Own.Select(row => row.Status)];

    public ExpertStatus? Find(ExpertId name) => RowOf(name)?.Status;

    /// <summary>As it was registered; null when no such replica is known.</summary>
    public ExpertSpec? UntunedSpecOf(ExpertId name) => RowOf(name)?.Spec is { } spec ? spec with { Tuning = null } : null;

    /// <summary>As it shall run, with what people have voted for its expert; null when no such replica is known.</summary>
    public ExpertSpec? SpecOf(ExpertId name) => RowOf(name)?.Spec is { } spec ? spec.Tuning?.Over(spec) ?? spec : null;

    /// <inheritdoc cref="ReplicaGroups.ExpertOf"/>
    public ExpertId ExpertOf(ExpertId name) => Now.Groups.ExpertOf(name);

    /// <inheritdoc cref="ReplicaGroups.ReplicasOf"/>
    public IReadOnlyList<ExpertId> ReplicasOf(ExpertId name) => Now.Groups.ReplicasOf(name);

    /// <inheritdoc cref="ReplicaGroups.IsOnlyByName"/>
    public bool IsOnlyByName(ExpertId replica) => Now.Groups.IsOnlyByName(replica);

    /// <summary>It is a bundled model that has stepped aside for one of the user's. It still answers under its name.</summary>
    public bool IsUnlisted(ExpertId replica) => Now.Families.Unlisted.Contains(replica);

    /// <summary>It is, or is a replica of, one of <see cref="WantedReplicas.OnTrial"/>.</summary>
    public bool IsOnTrial(ExpertId replica) => RowOf(replica) is { } row && Now.Wanted.OnTrial.Contains(row.Expert);

    /// <inheritdoc cref="Replica.IsUntrusted"/>
    public bool IsUntrusted(ExpertId replica) => RowOf(replica) is { IsUntrusted: true };

    /// <summary>People took the replica out of its pool; it stays loaded and registered.</summary>
    public bool IsOffline(ExpertId replica) => Now.Wanted.Offline.Contains(replica);

    /// <summary>Whether the replica is being loaded and will soon be ready; for null, whether any is.</summary>
    public bool IsLoading(ExpertId? replica) =>
        replica is { } one ? RowOf(one) is { IsLoading: true } && !IsOffline(one) : Now.All.Any(row => row.IsLoading && !IsOffline(row.Id.Name));

    /// <summary>How long it has been without a worker. Null: it has one, or it runs on a joined machine or a server, where no worker can take it over.</summary>
    internal TimeSpan? TimeWithoutWorker(ExpertId replica) =>
        RowOf(replica) is { Source.RunsOnWorker: true, AwaySince: { } since } ? time.GetElapsedTime(since) : null;

    /// <summary>What clients call it: the name that the catalogue, the hub or its server gives it, else <see cref="ReadableIdOf"/>.</summary>
    public string NameOf(ExpertId id) => _entries.GetValueOrDefault(id)?.GivenName
        ?? (Now.Wanted.Variants.Contains(id) ? _namedByExpert[id].FirstOrDefault()?.Model.Name : null)
        ?? (SpecOf(id) is { } spec ? PulledNames.NameOf(spec) ?? _serverNames.NameOf(spec, Now.Groups) : null)
        ?? (OwnNameOf(id) is { } own && (ExpertOf(id) == id || IsOnlyOwn(own, id)) ? own : ReadableIdOf(id));

    /// <summary>A replica's <see cref="ModelCard.OwnName"/>, if that name means its expert in this mesh.</summary>
    public string? OwnNameOf(ExpertId replica) => Now.OwnNameOf(RowOf(replica)) is { } name
        && this.Named(name)?.Expert?.Id == ExpertOf(replica) ? name : null;

    /// <summary>The name of the file that its id was made of, else that id.</summary>
    public string ReadableIdOf(ExpertId id) => _fileNames.TryGetValue(id, out var name) && Now.Groups.OfServerName(name) is null ? name : id.Value;

    /// <inheritdoc cref="Replica.IsServer"/>
    public bool IsServer(ExpertId id) => RowOf(id) is { IsServer: true };

    /// <inheritdoc cref="ServerModelNames.OnlyModelOf"/>
    public ExpertId? OnlyModelOf(ExpertId server) => _serverNames.OnlyModelOf(server);

    /// <summary>Further names that the catalogue gives it, and those of the models that were made of it.</summary>
    public IReadOnlyList<string> AliasesOf(ExpertId id) => (_entries.GetValueOrDefault(id)?.Aliases ?? []) is var given && !HasNamedModels(id)
        ? given
        : [.. given.Union(_namedByExpert[id].Select(entry => entry.Model.Name)).Except([NameOf(id)])];

    /// <summary>What its entry in the catalogue says. See <see cref="ExpertSpec.ThinksUnasked"/>.</summary>
    public bool? ThinksUnasked(ExpertId id) => _entries.GetValueOrDefault(ExpertOf(id))?.ThinksUnasked;

    /// <summary>Whether any entry of the catalogue has a race.</summary>
    public bool HasRaces => Ensembles.Any(one => one.Race is not null) || _entries.Values.Any(one => one.Race is not null);

    /// <summary>What its entry says, or that of any of its servers. See <see cref="ExpertSpec.Race"/>.</summary>
    public int? RaceOf(ExpertId id) => ReplicasOf(ExpertOf(id)).Prepend(ExpertOf(id))
        .Select(replica => _entries.GetValueOrDefault(SpecOf(replica)?.ListedBy ?? replica)?.Race).FirstOrDefault(race => race is not null);

    /// <summary>Those of Ollama's folder, and those of the models that were made of it.</summary>
    public IReadOnlyList<ModelTag> TagsOf(ExpertId id) =>
    [
        .. (_entries.GetValueOrDefault(ExpertOf(id)) ?? _layers.OnTrial.FirstOrDefault(spec => spec.Id == id))?.Tags ?? [],
        .. _namedByExpert[ExpertOf(id)].Select(entry => entry.Tag),
    ];

    /// <summary>Questions of the expert's field; the same list until they change.</summary>
    /// <remarks>Only the first replica's card counts, so a machine that brings a copy cannot change them.</remarks>
    public IReadOnlyList<string> ExamplesOf(ExpertId id) =>
        ExpertOf(id) is var expert && _examples.TryGetValue(expert, out var given) ? given
        : _serverNames.ExamplesOf(expert, Now, _examples) ?? RowOf(expert)?.Examples ?? ExampleQuestions.None;

    /// <inheritdoc cref="ExpertLayers.HasVotedExamples"/>
    public bool HasVotedExamples(ExpertId id) => _layers.HasVotedExamples(id);

    /// <summary>No list may show a name twice.</summary>
    private bool IsOnlyOwn(string name, ExpertId replica) => name != NameOf(ExpertOf(replica))
        && ReplicasOf(ExpertOf(replica)).FirstOrDefault(other => Now.OwnNameOf(RowOf(other)) == name) == replica;

    private Replica? RowOf(ExpertId name) => Now.Find(new(name)) is { IsReference: false } row ? row : null;
}
