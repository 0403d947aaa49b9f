using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Metering;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>All models that clients can name: the default ensemble, the ensembles of the catalogue, and each expert. Safe for concurrent use.</summary>
/// <param name="loadTimeout">Longest wait for a model that is being loaded.</param>
/// <param name="ratings">Null: ratings earn no vote.</param>
public sealed class ModelDirectory(
    ExpertDirectory experts, IPoolSource pools, IPoolRules rules, Residency residency, TimeSpan loadTimeout, TimeProvider time,
    IRatings? ratings = null)
{
    /// <inheritdoc cref="ModelLookup.Mixture"/>
    public const string Mixture = ModelLookup.Mixture;

    private readonly ModelChooser _chooser = new(experts, pools, rules, ratings, ownMachines: false);
    private readonly ModelChooser _atHome = new(experts, pools, rules, ratings, ownMachines: true);
    private readonly WaitingRoom _room = new();
    private readonly ConcurrentDictionary<ExpertId, string> _lastTags = [];

    /// <summary>Chooses among experts and replicas that are alike. It must be safe for concurrent use.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <summary>Set where another router has decided which expert embeds for <see cref="Mixture"/>. No other one may: its vectors would not fit.</summary>
    public Func<ExpertId?>? FixedEmbedder { get; init; }

    /// <summary>The requests that hold or await a model.</summary>
    public DemandCounter Demand { get; private init; } = new(time);

    /// <summary>Those of them whose model runs on workers.</summary>
    public DemandCounter WorkerDemand { get; private init; } = new(time);

    /// <inheritdoc cref="IPoolSource.All"/>
    public IReadOnlyList<ModelPool> Pools => pools.All;

    /// <summary>The pool of <see cref="Mixture"/>, and the one that is meant where none is named. It is an empty one until the first header is read.</summary>
    public ModelPool Default => pools.All[0];

    /// <summary>The ready replicas of all pools.</summary>
    public IEnumerable<ExpertPeer> Ready => Pools.SelectMany(pool => pool.Experts.Peers);

    /// <summary>The same models, memory and queues under other rules, such as those of a proposal.</summary>
    public ModelDirectory Under(IPoolRules other) =>
        new(experts, pools, other, residency, loadTimeout, time, ratings) { Random = Random, Demand = Demand, WorkerDemand = WorkerDemand };

    /// <summary>The pool of the expert's family, loaded or not; the default one until its header is read.</summary>
    public ModelPool PoolOf(ExpertId expert) => _chooser.PoolOf(expert);

    /// <summary>That of its first member; the default one without members.</summary>
    public ModelPool PoolOf(ServedModel model) => model.Members is [var first, ..] ? PoolOf(first.Id) : Default;

    /// <summary>The default ensemble, the catalogue's ensembles, and each expert that answers at once or after a load.</summary>
    /// <param name="withUnlisted">See <see cref="ExpertDirectory.IsUnlisted"/>.</param>
    public IReadOnlyList<ServedModel> List(bool withUnlisted = false) =>
    [
        Describe(new ModelTarget(null, null)),
        .. experts.Ensembles.Where(_chooser.CanAnswer).Select(ensemble => Describe(new ModelTarget(null, ensemble))),
        .. experts.List().Where(expert => withUnlisted || !experts.IsUnlisted(expert.Id) || experts.HasNamedModels(expert.Id))
            .Where(expert => !IsFurtherServer(expert.Id) && experts.Now.Find(new(expert.Id))?.FleetWorker is null && _chooser.Replicas.CanAnswer(expert.Id))
            .Select(expert => Describe(new ModelTarget(expert, null))),
    ];

    /// <summary>What the name means, whatever the state of its experts.</summary>
    /// <exception cref="ApiException">Not found: no model has that name.</exception>
    public ModelTarget Find(string model) => _chooser.Find(model);

    /// <summary>Null unless the name means an ensemble whose members vote.</summary>
    public ConsensusSpec? ConsensusOf(string model) => experts.Ensembles.Any(ensemble => ensemble.Consensus is not null) ? experts.Named(model)?.Ensemble?.Consensus : null;

    /// <summary>The samples that race for a request that does not say. As the ensemble's entry says, or else its first member's.</summary>
    public int? RaceOf(string model) => !experts.HasRaces || experts.Named(model) is not { } target ? null
        : (target.Expert is null ? (target.Ensemble ?? experts.Ensembles.FirstOrDefault(e => e.Name == Mixture))?.Race : null)
            ?? (Describe(target).Members is [var first, ..] ? experts.RaceOf(first.Id) : null);

    public ServedModel Describe(ModelTarget target)
    {
        if (target.Expert is { } named && (_chooser.Replicas.Member(named.Id) ?? named) is var expert)
            return new(experts.NameOf(expert.Id), [expert])
            {
                Expert = expert,
                Aliases = experts.AliasesOf(expert.Id),
                Tags = experts.TagsOf(expert.Id),
                Description = expert.Model?.Description,
                Sees = _chooser.Sees(target),
            };
        var entry = target.Ensemble ?? experts.Ensembles.FirstOrDefault(e => e.Name == Mixture);
        var members = _chooser.MembersOf(target.Ensemble);
        return new(entry?.Name ?? Mixture, entry?.Consensus is null ? Packing.Fitting(members, 0) : members)
        {
            Consensus = entry?.Consensus,
            Aliases = entry?.Aliases ?? [],
            Description = entry?.Description,
            Sees = _chooser.Sees(target),
        };
    }

    /// <summary>Whether it reasons where a request does not say. Null: it cannot reason, or no header is read yet.</summary>
    public bool? ThinksByDefault(ServedModel model) => model.Members.Any(member => member.Model?.Details?.Reasons == true)
        ? FileNames.ThinksUnasked(model.Members, experts)
        : null;

    /// <summary>For a further replica, the name of its expert. Else its own.</summary>
    public string MainNameOf(ServedModel model) => model.Expert is { } expert ? experts.NameOf(experts.ExpertOf(expert.Id)) : model.Name;

    /// <summary>The expert that embeds for <see cref="Mixture"/>. Null: none can now.</summary>
    public ExpertId? FindEmbedder()
    {
        try
        {
            return _chooser.Choose(Mixture, new(ModelUse.Embed)).Members is [var first, ..] ? experts.ExpertOf(first.Id) : null;
        }
        catch (ApiException)
        {
            return null;
        }
    }

    /// <summary>The expert's replica on a trusted machine that answers soonest. It is parked only while no other can answer.</summary>
    public ExpertStatus? BestTrustedOf(ExpertId expert) => _atHome.Replicas.Best(expert);

    /// <summary>Who answers for <see cref="Mixture"/> now, and why the others do not.</summary>
    public RoleReports ReportRoles() => new(experts, _chooser);

    /// <summary>The name of the tag that it last worked for, or else its own.</summary>
    public string LastNameOf(ServedModel model) =>
        model.Expert is { } expert && _lastTags.TryGetValue(expert.Id, out var name) && model.Aliases.Contains(name) ? name : model.Name;

    /// <summary>Frees the model's memory as soon as it answers nothing.</summary>
    /// <exception cref="ApiException">Not found: no model has that name.</exception>
    public void Unload(string model) =>
        residency.Unload(Describe(Find(model)).Members.SelectMany(e => _chooser.Replicas.Of(e.Id).Select(replica => replica.Id).Append(e.Id)));

    /// <summary>As <see cref="Unload"/>, and also for a model on other servers.</summary>
    /// <exception cref="ApiException">No model has that name, or its server cannot unload it.</exception>
    public async Task UnloadAsync(string model, CancellationToken cancellationToken)
    {
        if (ConsensusOf(model) is not null)
        {
            await Task.WhenAll(Describe(Find(model)).Members.Select(member => UnloadAsync(member.Id.Value, cancellationToken)));
            return;
        }
        Unload(model);
        await experts.Settled;
        if (PoolOf(Describe(Find(model))).Tokenizers is not null)
            return;
        using var lease = await LeaseAsync(model, new(ModelUse.Inspect), cancellationToken);
        await lease.UnloadAtServersAsync(cancellationToken);
    }

    /// <summary>
    /// The one way from a model's name to a model that can do what is needed. The lease has the tokenizer, so a request can be checked before
    /// <see cref="ModelLease.LoadAsync"/> loads the weights.
    /// </summary>
    /// <param name="model">Null: <see cref="Mixture"/>.</param>
    /// <exception cref="ApiException">Not found: no model has that name. Invalid: it cannot do that. Unavailable: it cannot now.</exception>
    public async ValueTask<ModelLease> LeaseAsync(string? model, ModelNeeds needs, CancellationToken cancellationToken)
    {
        var workers = new WorkerWait(needs, WaitOf(needs), Demand, WorkerDemand);
        try
        {
            return await LeaseAsync(model, needs, workers, cancellationToken);
        }
        catch
        {
            workers.Dispose();
            throw;
        }
    }

    /// <summary>Only the wait of <see cref="LeaseAsync(string?, ModelNeeds, CancellationToken)"/> for a fleet's first worker. It counts as demand.</summary>
    /// <exception cref="ApiException">As there.</exception>
    public async Task WakeAsync(string model, ModelNeeds needs, CancellationToken cancellationToken)
    {
        using var workers = new WorkerWait(needs, WaitOf(needs), Demand, WorkerDemand);
        using var loading = needs.Meter.Measure(RequestPhase.Load);
        var chooser = needs.OwnMachines ? _atHome : _chooser;
        var choice = await ChooseAsync(chooser, model, needs, cancellationToken);
        if (await AwaitWorkerAsync(choice, chooser, needs, workers, cancellationToken))
            needs.Meter?.OnNeeded(choice.Members[0].Id, new(LoadReason.NoWorker));
    }

    private async ValueTask<ModelLease> LeaseAsync(string? model, ModelNeeds needs, WorkerWait workers, CancellationToken cancellationToken)
    {
        needs.Meter?.Begin(model ?? Mixture, needs.KeepAlive);
        using var loading = needs.Meter.Measure(RequestPhase.Load);
        var loadsBefore = residency.Loads;
        if (needs.Use == ModelUse.Embed && FixedEmbedder is not null && experts.Named(model ?? Mixture) is { Expert: null, Ensemble: null })
            model = FixedEmbedder()?.Value ?? throw ApiErrors.NotFound("The model that embeds for 'mesh' is not here.", "model", "model_not_found");
        var chooser = needs.OwnMachines ? _atHome : _chooser;
        var choice = await ChooseAsync(chooser, model ?? Mixture, needs, cancellationToken);
        // A file that has just been replaced may have another tokenizer and template.
        if (await experts.FollowFilesAsync(choice.Members.Select(member => member.Id), cancellationToken))
            choice = await ChooseAsync(chooser, model ?? Mixture, needs, cancellationToken);
        // Only the new worker knows how much memory there is, and so which members fit together.
        if (needs.Use != ModelUse.Inspect && await AwaitWorkerAsync(choice, chooser, needs, workers, cancellationToken))
            choice = await ChooseAsync(chooser, model ?? Mixture, needs, cancellationToken);
        if (needs.HasImages && chooser.ForImages(choice, needs.KeepsFamily) is { } seeing)
            (chooser, choice) = seeing;
        if (choice.Tag is { } tag && needs.Use != ModelUse.Inspect)
            _lastTags[choice.Members[0].Id] = tag.Names[0];
        var claim = new ModelClaim(choice, chooser, needs.KeepAlive, experts, rules, residency, WaitOf(needs), workers, Random)
        {
            SpareOnly = needs.SpareOnly,
        };
        var watch = needs is { Meter: { } meter, Use: not ModelUse.Inspect }
            ? new LoadWatch(meter, claim, chooser.Replicas, residency, loadsBefore)
            : null;
        try
        {
            if (!needs.Waits && claim.IsLoading)
                throw choice.IsAlone ? ModelChooser.NotReady(choice.Members[0]) : ModelChooser.StillLoading();
            if (choice.Pool.Tokenizers is not { } tokenizers)
                return new(claim, null, rules, time, watch);
            var first = choice.Members is [var one, ..] && !HasCommonTemplate(choice) ? one : null;
            if (!tokenizers.IsPrepared(first?.Model))
            {
                if (needs.Use != ModelUse.Inspect)
                    await claim.BeginAsync(cancellationToken);
                await tokenizers.PrepareAsync(first is null ? null : chooser.Replicas.Best(first.Id) is { Model: not null } now ? now : first, cancellationToken);
            }
            return new(claim, first is null ? tokenizers.Current : tokenizers.Of(first.Id, first.Model!), rules, time, watch)
            {
                Use = needs.Use,
            };
        }
        catch
        {
            watch?.Report(isLoaded: false);
            claim.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="WorkerWait.WaitAsync"/>
    private async ValueTask<bool> AwaitWorkerAsync(
        ModelChoice choice, ModelChooser chooser, ModelNeeds needs, WorkerWait workers, CancellationToken cancellationToken)
    {
        if (choice.Members.Any(member => experts.Now.Find(new(member.Id)) is { Source.RunsOnWorker: true }))
            workers.OnNeedsWorker();
        try
        {
            return await workers.WaitAsync(choice.Members, chooser.Replicas, choice.IsAlone ? choice.Members[0].Id : null, choice.Pool.Queue, cancellationToken);
        }
        catch when (workers.HasWaited)
        {
            needs.Meter?.OnNeeded(choice.Members[0].Id, new(LoadReason.NoWorker));
            throw;
        }
    }

    private LoadingWait WaitOf(ModelNeeds needs) => new(experts, rules, _room, needs.Requester, loadTimeout, time);

    /// <summary>Named experts use the template of the first of them. So does the default ensemble if the family's first expert has no vote.</summary>
    private bool HasCommonTemplate(ModelChoice choice) => (choice.IsOpen || choice.IsPartial)
        && (experts.Now.Families.All[0].Leader is not { } first || choice.Lineup?.RoleOf(first.Id) is not (MemberRole.Specialist or MemberRole.Fallback));

    /// <summary>The same model on several servers is listed once.</summary>
    private bool IsFurtherServer(ExpertId replica) =>
        experts.ExpertOf(replica) != replica && !experts.IsOnlyByName(replica) && experts.SpecOf(replica) is { } spec && ServerModelNames.IsUnnamed(spec);

    private async ValueTask<ModelChoice> ChooseAsync(ModelChooser chooser, string model, ModelNeeds needs, CancellationToken cancellationToken)
    {
        // A request may name several experts, and each may be late.
        for (var (began, waitedFor) = (time.GetTimestamp(), new HashSet<ExpertId?>()); ;)
            try
            {
                return chooser.Choose(model, needs);
            }
            catch (NotReadyException missing) when (needs.Waits && waitedFor.Add(missing.Expert))
            {
                if (missing.Expert is { } late && _chooser.IsPending(late))
                    needs.Meter?.OnNeeded(late, residency.LoadOf(late).Cause);
                if (!await WaitOf(needs).WhileAsync(() => _chooser.IsPending(missing.Expert), missing.Expert, Default.Queue, began, cancellationToken))
                    throw;
            }
    }
}
