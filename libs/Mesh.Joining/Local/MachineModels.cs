using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Members;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;

namespace Mesh.Joining.Local;

/// <summary>The one list of a joined machine's models. The runner, the local router and the mesh all follow it. Safe for concurrent use.</summary>
internal sealed class MachineModels
{
    private readonly Lock _gate = new();
    private readonly string _folder, _machine;
    private readonly Catalogue _named;
    private Catalogue _served = Catalogue.Empty;
    private IReadOnlyList<ExpertSpec> _fetched;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="named">By <c>--models</c>.</param>
    /// <exception cref="CatalogException">The list of its own models is damaged.</exception>
    public MachineModels(string folder, string machine, Membership membership, Catalogue named, IReadOnlyList<ExpertSpec> fetched, Action<string> say)
    {
        (_folder, _machine, Membership, _named, _fetched) = (folder, machine, membership, named, fetched);
        Own = OwnModels.Read(OwnModels.FileIn(folder)) ?? new();
        try
        {
            _served = Own.Named is { } models ? ModelCatalog.ReadAgain(models, folder) : _served;
        }
        catch (CatalogException fault)
        {
            say($"The models that `mesh serve` was started with are left out: {fault.Message}");
        }
        Publish();
    }

    /// <summary>Is raised under the lock, before <see cref="Changed"/> completes.</summary>
    public event Action<IReadOnlyList<MachineModel>>? Listed;

    /// <summary>Completes at the next change.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    public Membership Membership { get; private set; }

    public OwnModels Own { get; private set; }

    public IReadOnlyList<MachineModel> All { get; private set; } = [];

    /// <inheritdoc cref="IOwnMachine.Catalogue"/>
    public Catalogue Catalogue { get; private set; } = Catalogue.Empty;

    /// <summary>It joined with <c>--models</c>, so it fetches only what a vote gives it.</summary>
    public bool AreNamed => _named.Experts.Count > 0;

    public bool HasOwn => All.Any(model => model.Origin == ModelOrigin.Own);

    /// <summary>What the ledger should have. A machine without a model joins under its own name.</summary>
    public ExpertId[] Offered => [.. All.Select(model => model.Replica).OfType<ExpertId>().DefaultIfEmpty(ExpertId.Parse(_machine))];

    /// <summary>Between two questions to the home. All machines together ask about once a second.</summary>
    public TimeSpan PollPause => TimeSpan.FromSeconds(Math.Clamp(Membership.Door?.Machines ?? 0, 5, 3600));

    public Naming? NamingOf(MachineModel model) => Membership.Namings.GetValueOrDefault(model.Spec.Id.Value);

    /// <param name="namingOf">For those that are new, so that their first load has the voted settings.</param>
    public void SetFetched(IReadOnlyList<ExpertSpec> fetched, Func<ExpertId, Naming?>? namingOf = null) => Change(() =>
    {
        var namings = Membership.Namings.ToDictionary();
        foreach (var spec in _fetched = fetched)
            if (namingOf?.Invoke(spec.Id) is { } naming)
                namings.TryAdd(spec.Id.Value, naming);
        Store(Membership with { Namings = namings });
    });

    /// <summary>Whether a model that was not fetched takes the place of the mesh's expert.</summary>
    public bool Brings(ExpertId expert) => All.Any(model =>
        model.Origin != ModelOrigin.Fetched && (model.Spec.Id == expert || NamingOf(model)?.Names.Contains(expert.Value) == true));

    /// <summary>Whether people have voted to run the model on this machine.</summary>
    public bool IsVotedHere(ModelTuning? tuning) => tuning?.Names(_machine) == true;

    /// <summary>Follows the folders that <c>mesh serve</c> was started with.</summary>
    public async Task FollowFoldersAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        if (Own.Named is { } models)
            await foreach (var (catalogue, _) in new LiveCatalogue(models, _folder, time).ChangesAsync(_served, cancellationToken))
                Change(() => _served = catalogue);
    }

    /// <summary>An own model is offered once it has a name here, so a pull that fails leaves nothing in the ledger.</summary>
    /// <param name="nameOf">Null keeps what is known.</param>
    public void NameOwn(Func<ExpertId, string?> nameOf) => Hear(known => known with
    {
        OwnNames = All.Where(model => model.Origin == ModelOrigin.Own).Select(model => model.Spec.Id)
            .Select(id => (Id: id.Value, Name: nameOf(id) ?? known.OwnNames.GetValueOrDefault(id.Value)))
            .Where(one => one.Name is not null).ToDictionary(one => one.Id, one => one.Name!),
    });

    /// <inheritdoc cref="IOwnMachine.Keep"/>
    public void Keep(IReadOnlyList<ExpertSpec> pulled, IReadOnlyList<ExpertId> removed) => Change(() =>
    {
        if (All.FirstOrDefault(model => model.Origin == ModelOrigin.Fetched && removed.Contains(model.Spec.Id)) is { } copy)
            throw ApiErrors.Invalid("id", $"This machine only has a copy of '{copy.Spec.Id}'. Remove it at the mesh's home, and the copy goes too.");
        var own = Own.With(new() { Pulled = pulled, Removed = removed });
        own.Write(OwnModels.FileIn(_folder));
        Own = own;
    });

    /// <summary>Takes what the home has told.</summary>
    public void Hear(Func<Membership, Membership> news)
    {
        lock (_gate)
            if (Store(news(Membership)))
                Publish();
    }

    /// <param name="namingOf">Null keeps what is known.</param>
    public void HearNames(Func<MachineModel, Naming?> namingOf) => Hear(known => known with
    {
        Namings = All.Select(model => (Id: model.Spec.Id.Value, Naming: namingOf(model) ?? NamingOf(model))).Where(one => one.Naming is not null)
            .ToDictionary(one => one.Id, one => one.Naming!),
    });

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            Publish();
        }
    }

    /// <summary>A full disk must not stop the machine. It then starts with older facts.</summary>
    private bool Store(Membership next)
    {
        if (next.IsSame(Membership))
            return false;
        Membership = next;
        if (next.Door is not null)
            BestEffort.Try(() =>
            {
                next.Write(_folder);
                return next;
            });
        return true;
    }

    private void Publish()
    {
        var own = Membership.IsOwn ? Present(_served).Where(spec => Own.Pulled.All(other => other.Id != spec.Id)).Concat(Own.Pulled) : [];
        List<MachineModel> all = [.. Of(Present(_named), ModelOrigin.Named).Concat(Of(own, ModelOrigin.Own)).Concat(Of(_fetched, ModelOrigin.Fetched))
            .DistinctBy(model => model.Spec.Id)];
        // Those that the mesh has already keep their places.
        var replicas = all.Where(IsOffered).OrderBy(model => model.Origin != ModelOrigin.Named && !IsKnown(model))
            .Select(model => (Id: model.Spec.Id.Value, Name: NameOf(model, all.Count))).DistinctBy(one => one.Name).Take(Machine.MostExperts).ToDictionary();
        Store(Membership with
        {
            Replicas = replicas,
            Namings = Membership.Namings.Where(known => replicas.ContainsKey(known.Key)).ToDictionary(),
            OwnNames = Membership.OwnNames.IntersectBy(all.Select(model => model.Spec.Id.Value), known => known.Key).ToDictionary(),
        });
        All = [.. all.Select(model => !replicas.TryGetValue(model.Spec.Id.Value, out var replica) ? model
            : model with
            {
                Replica = replica, OwnName = Membership.OwnNames.GetValueOrDefault(model.Spec.Id.Value), Tuning = NamingOf(model)?.Tuning,
            })];
        Catalogue = ListForRouter();
        Listed?.Invoke(All);
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

        IEnumerable<ExpertSpec> Present(Catalogue catalogue) => catalogue.Experts.ExceptBy(Own.Removed, spec => spec.Id);

        static IEnumerable<MachineModel> Of(IEnumerable<ExpertSpec> specs, ModelOrigin origin) =>
            specs.Select(spec => new MachineModel(spec with { Replicas = 1 }, origin));
    }

    private bool IsKnown(MachineModel model) => Membership.Replicas.ContainsKey(model.Spec.Id.Value);

    private bool IsOffered(MachineModel model) => model.Origin != ModelOrigin.Own || IsKnown(model)
        || (Membership.Door is { AddsByVote: false } && (model.IsServer || Membership.OwnNames.ContainsKey(model.Spec.Id.Value)));

    private ExpertId NameOf(MachineModel model, int count) => model.Origin switch
    {
        ModelOrigin.Named when _named.Experts.Count == 1 => ExpertId.Parse(_machine),
        not ModelOrigin.Named when Membership.Replicas.TryGetValue(model.Spec.Id.Value, out var known) => known,
        ModelOrigin.Fetched when count == 1 && Membership.Replicas.Count == 0 => ExpertId.Parse(_machine),
        _ => MachineModel.ReplicaOf(_machine, model.Spec.Id),
    };

    private Catalogue ListForRouter()
    {
        var ids = All.Select(model => model.Spec.Id).ToHashSet();
        ExpertId[] fetched = [.. All.Where(model => model.Origin == ModelOrigin.Fetched).Select(model => model.Spec.Id)];
        // With fewer members, an ensemble would be another model under the same name.
        var ensembles = _served.Ensembles.Where(one => ids.IsSupersetOf(one.Experts))
            .Concat(Membership.Ensembles.Where(one => one.Consensus is null && one.Experts.All(fetched.Contains)));
        // The mesh's models come first, so that its default model stays of their family.
        return new([.. All.OrderBy(model => model.Origin == ModelOrigin.Own).Select(WithNames)], [.. ensembles.DistinctBy(one => one.Name)])
        {
            Folders = [.. _served.Folders.Select(folder => folder.Where(ids.Contains).ToArray())],
        };
    }

    private ExpertSpec WithNames(MachineModel model)
    {
        var (spec, naming) = (model.Spec, NamingOf(model));
        var (name, tags) = model.Origin == ModelOrigin.Own || naming is not { Names: [var listed, ..] } ? (spec.GivenName, spec.Tags) : (listed, naming.Tags);
        string?[] others = [.. spec.Aliases, spec.GivenName, .. naming?.Names ?? [], model.Replica?.Value];
        // As an alias, the file's name would stop being the listed one.
        var listedName = name ?? FileStem.Readable(FileStem.Of(spec.ModelPath));
        return spec with { GivenName = name, Tags = tags, Aliases = [.. others.Except([listedName, spec.Id.Value]).OfType<string>()] };
    }
}
