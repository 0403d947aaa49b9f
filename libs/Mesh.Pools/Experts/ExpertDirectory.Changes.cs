using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Experts;

// The changes of the directory. They take turns.
public sealed partial class ExpertDirectory
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(400), StoreWait = TimeSpan.FromSeconds(15);

    private readonly SemaphoreSlim _turns = new(1);
    private volatile ExpertFiles _files = new();
    private ModelCard? _tokenizer;
    private long? _firstStart;
    private bool _isStarted;

    /// <summary>Lists the catalogue's experts. They begin with <see cref="StartAsync"/>, since the store knows those that were removed.</summary>
    /// <param name="catalogue">Null: it comes later.</param>
    /// <param name="tokenizer">See <see cref="WantedReplicas.Tokenizer"/>.</param>
    public async Task OpenAsync(Catalogue? catalogue, ModelCard? tokenizer, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        _tokenizer = tokenizer;
        await ApplyAsync(_layers with { Catalogue = catalogue });
    }

    /// <summary>Adds what was registered before the last restart, and lets the experts begin.</summary>
    /// <exception cref="SpecStoreException">The store does not answer. The experts begin without it; call this again for what it has to say.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        var stored = _layers.Stored;
        _firstStart ??= time.GetTimestamp();
        try
        {
            stored = await store.LoadAsync(cancellationToken);
            _isStarted = true;
        }
        finally
        {
            // The store may know a model that takes the place of the bundled ones.
            _isStarted |= Now.Wanted.Bundled.IsEmpty || time.GetElapsedTime(_firstStart.Value) >= StoreWait;
            await ApplyAsync(_layers with { Stored = stored });
        }
        _storeRead.TrySetResult();
    }

    /// <summary>Takes over what admins have changed at other routers. It reads without the turn, so a store that hangs holds up no vote.</summary>
    /// <exception cref="SpecStoreException">The store does not answer.</exception>
    public async Task FollowStoreAsync(CancellationToken cancellationToken)
    {
        var known = _layers.Stored;
        if (await store.LoadAsync(cancellationToken) is var stored && stored.IsSame(known))
            return;
        using var turn = await TakeTurnAsync(cancellationToken);
        // A change at this router may be newer than what was read.
        if (ReferenceEquals(known, _layers.Stored))
            await ApplyAsync(_layers with { Stored = stored });
    }

    /// <summary>Stores what has changed of <see cref="StoredExperts.Known"/>. It writes without the turn, so a store that hangs holds up no vote.</summary>
    /// <exception cref="SpecStoreException">Nothing was stored.</exception>
    public async Task RememberAsync(CancellationToken cancellationToken)
    {
        // Read first: an older snapshot does not have what the store knows.
        if (!StoreRead.IsCompleted)
            return;
        var now = Now;
        if (KnownModel.After(now.All, now.Groups, now.Wanted.Known) is var known && known.ToHashSet().SetEquals(now.Wanted.Known.Values))
            return;
        await store.ChangeAsync(stored => stored with { Known = known }, cancellationToken);
        using var turn = await TakeTurnAsync(cancellationToken);
        await ApplyAsync(_layers with { Stored = _layers.Stored with { Known = known } });
    }

    /// <summary>Makes the expert known and starts loading it. The same specification again changes nothing; another one replaces it.</summary>
    /// <returns>At once: <see cref="ExpertState.Loading"/> usually, or <see cref="ExpertState.Refused"/> with the reason.</returns>
    /// <exception cref="SpecStoreException">Nothing was stored.</exception>
    public async Task<ExpertStatus> RegisterAsync(ExpertSpec spec, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        RefuseFurtherReplica(spec.Id, "Choose another name.");
        if (FindNamed(spec.Id.Value) is not null)
            throw ApiErrors.Invalid("id", $"'{spec.Id}' is the name of a created model. Choose another name.");
        var same = RowOf(spec.Id) is { } known && known.Spec == spec ? known : null;
        // The same model keeps its examples unless others are given.
        var had = same is null ? null : _examples.GetValueOrDefault(spec.Id);
        spec = spec with { Examples = spec.Examples ?? had };
        if (same is null or { State: ReplicaState.Refused } or { IsServer: true } || same.Spec.Replicas != spec.Replicas
            || !Equals(had, ExampleQuestions.OrNull(spec.Examples)))
            await StoreAsync(stored => stored.With(spec), cancellationToken, restarted: same is { State: ReplicaState.Refused } ? spec.Id : null);
        await table.LoadNextAsync(new(spec.Id));
        return Find(spec.Id) ?? new() { Id = spec.Id, State = ExpertState.Refused, Reason = "It was removed by a vote." };
    }

    /// <summary>Whether it is there after a restart with another catalogue.</summary>
    public bool IsKept(ExpertId id) => !_entries.ContainsKey(id) || _layers.Stored.Specs.Concat(_layers.Governed.Admitted).Any(spec => spec.Id == id);

    /// <summary>Stores an expert that only the catalogue names, as if it had been registered. False when no such expert is known.</summary>
    public Task<bool> KeepAsync(ExpertId id, CancellationToken cancellationToken) =>
        ChangeAsync(id, stored => IsKept(id) ? stored : stored with { Specs = [.. stored.Specs.Where(spec => spec.Id != id), _entries[id]] }, cancellationToken);

    /// <summary>Unloads and forgets it. False when no such expert is known.</summary>
    public async Task<bool> RemoveAsync(ExpertId id, CancellationToken cancellationToken)
    {
        RefuseFurtherReplica(id, "Remove that expert, or lower its 'replicas' in the catalogue or with POST /mesh/experts.");
        RefuseIfNamedModelsNeed(id);
        return await ChangeAsync(id, stored => stored.Without(id), cancellationToken);
    }

    /// <summary>Takes the replica out of its pool or puts it back. False when no such replica is known.</summary>
    public Task<bool> SetOfflineAsync(ExpertId id, bool offline, CancellationToken cancellationToken) =>
        ChangeAsync(id, stored => stored.WithOffline(id, offline), cancellationToken);

    /// <summary>Replaces an expert's examples, whatever their source was. False when no such expert is known.</summary>
    public Task<bool> SetExamplesAsync(ExpertId id, ExampleQuestions examples, CancellationToken cancellationToken) =>
        ChangeAsync(id, stored => stored.With(new GivenExamples(id, examples)), cancellationToken);

    /// <summary>Applies what people govern, in the place of what they governed before. Whatever is no longer named is as if it had never been.</summary>
    public async Task GovernAsync(GovernedExperts governed, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        await ApplyAsync(_layers with { Governed = governed });
    }

    /// <summary>Changes only <see cref="GovernedExperts.Models"/>. Before the start, this keeps a model from being loaded twice.</summary>
    public async Task TuneAsync(ModelVotes votes, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        await ApplyAsync(_layers with { Governed = _layers.Governed with { Models = votes } });
    }

    /// <summary>Changes only <see cref="GovernedExperts.Withheld"/>. The table is left alone unless models may come or go.</summary>
    public async Task WithholdAsync(IReadOnlyList<ExpertId> withheld, CancellationToken cancellationToken)
    {
        if (_layers.Governed.Withheld.SequenceEqual(withheld))
            return;
        using var turn = await TakeTurnAsync(cancellationToken);
        _layers = _layers with { Governed = _layers.Governed with { Withheld = withheld } };
        if (!Now.Wanted.Bundled.IsEmpty || !_layers.Wanted.SequenceEqual(Now.Wanted.Specs))
            await ApplyAsync(_layers);
    }

    /// <summary>Adds experts for checks, in place of those before. The caller's <see cref="IPoolRules"/> must keep users away from them.</summary>
    /// <param name="specs">Each runs with its own <see cref="ExpertSpec.Tuning"/>, and is loaded when it is asked.</param>
    public async Task SetOnTrialAsync(IReadOnlyList<ExpertSpec> specs, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        await ApplyAsync(_layers with { OnTrial = specs });
    }

    public async Task SetCatalogueAsync(Catalogue catalogue, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        await ApplyAsync(_layers with { Catalogue = catalogue });
        await RestartAsync(_files.Changed(_files.All, IsSettled));
    }

    /// <summary>Has those experts read anew whose files have changed. False when none has.</summary>
    /// <param name="ids">Null: all, but for files that are still being written.</param>
    public async ValueTask<bool> FollowFilesAsync(IEnumerable<ExpertId>? ids, CancellationToken cancellationToken)
    {
        if ((ids is null ? _files.Changed(_files.All, IsSettled) : _files.ChangedForRequest(ids, IsSettled)) is not { Count: > 0 } changed)
            return false;
        using var turn = await TakeTurnAsync(cancellationToken);
        await RestartAsync(_files.Changed(changed, _ => true));
        return true;
    }

    /// <summary>Restarts experts whose downloads were updated.</summary>
    public async Task RereadAsync(HashSet<ExpertId> ids, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        await RestartAsync(ids);
    }

    /// <summary>Gives each model that a server lists a row, and removes the rows of those that it has dropped.</summary>
    public async Task FollowServersAsync(CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        if (_layers.Servers.After(Now) is var lists && lists != _layers.Servers)
            await ApplyAsync(_layers with { Servers = lists });
    }

    /// <summary>Gives each of these workers a row for every expert, and removes the rows of those that have left.</summary>
    public async Task SetFleetWorkersAsync(IReadOnlyList<FleetWorker> workers, CancellationToken cancellationToken)
    {
        if (_layers.FleetWorkers.SequenceEqual(workers))
            return;
        using var turn = await TakeTurnAsync(cancellationToken);
        await ApplyAsync(_layers with { FleetWorkers = workers });
    }

    /// <summary>A file that is still being written is read when that has ended. Another computer's clock may have dated it.</summary>
    private bool IsSettled(DateTimeOffset modified) => (time.GetUtcNow() - modified).Duration() >= SettleTime;

    private Task RestartAsync(HashSet<ExpertId> outdated) => outdated.Count == 0 ? Task.CompletedTask : ApplyAsync(_layers, outdated: [.. outdated]);

    private void RefuseFurtherReplica(ExpertId id, string hint)
    {
        if (SpecOf(id)?.ReplicaOf is { } expert)
            throw ApiErrors.Invalid("id", $"'{id}' is a replica of the expert '{expert}'. {hint}", "expert_is_replica");
    }

    /// <returns>False when no such expert is known.</returns>
    private async Task<bool> ChangeAsync(ExpertId id, Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        if (RowOf(id) is null)
            return false;
        await StoreAsync(change, cancellationToken);
        return true;
    }

    private async Task StoreAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken, ExpertId? restarted = null)
    {
        await store.ChangeAsync(change, cancellationToken);
        await ApplyAsync(_layers with { Stored = change(_layers.Stored) }, restarted: restarted);
    }

    /// <summary>It takes no token: a client that leaves must not leave the change half done.</summary>
    private async Task ApplyAsync(ExpertLayers layers, ExpertId? restarted = null, ImmutableHashSet<ExpertId>? outdated = null)
    {
        (var before, outdated) = (_layers.Catalogue, outdated ?? []);
        (_layers, _entries, _examples) = (layers, layers.Catalogue?.Experts.ToDictionary(spec => spec.Id) ?? [], layers.Examples(_examples));
        Ensembles = [.. layers.Catalogue?.Ensembles.Select(layers.Governed.Models.Narrow) ?? []];
        ApplyNames(layers);
        // Stamped before a worker reads them, but shown only afterwards: until then requests wait for the turn.
        var files = new ExpertFiles(_files, layers.Own.Values, layers.Catalogue, outdated);
        var wanted = layers.Wanted;
        (_serverNames, _fileNames) = (new(wanted, Ensembles), FileNames.Readable(wanted, Ensembles));
        var bundled = layers.Bundled.ToImmutableHashSet();
        var awaited = _entries.Keys.Where(id => before is null || (before != layers.Catalogue && RowOf(id) is not null) || outdated.Contains(id));
        // Until a stored or replaced model's header is read, the bundled ones must not answer for it.
        if (!bundled.IsEmpty)
            awaited = awaited.Concat(
                layers.Own.Keys.Where(id => !StoreRead.IsCompleted || (!_entries.ContainsKey(id) && RowOf(id)?.Card is not null)));
        await table.SetAsync(new(wanted)
        {
            // The gate comes with the workers' catalogue, and a pool needs it from its first expert on.
            IsComplete = layers.Catalogue is not null,
            IsDeferred = !_isStarted,
            Tokenizer = _tokenizer,
            Folders = layers.Catalogue?.Folders ?? [],
            Voters = layers.Governed.Voters,
            Tunings = layers.Governed.Models.Tunings.Concat(layers.OnTrial.Select(spec => spec.Tuning).OfType<ModelTuning>())
                .DistinctBy(tuning => tuning.Expert).ToDictionary(tuning => tuning.Expert),
            Examples = _examples,
            Known = (layers.Stored.Known ?? []).ToDictionary(known => known.Id),
            Untrusted = WithModels([.. layers.Governed.Joined.Where(joined => !joined.IsOwn).Select(joined => joined.Spec.Id)]),
            Offline = WithModels([.. layers.Stored.Offline.SelectMany(id => layers.FleetWorkers.Select(worker => worker.ReplicaOf(id)).Prepend(id))]),
            ListedServers = [.. wanted.Where(layers.Servers.Has).Select(spec => spec.Id)],
            Admitted = layers.Governed.Admitted,
            FleetWorkers = layers.FleetWorkers,
            Bundled = bundled,
            Withheld = [.. layers.Governed.Withheld, .. layers.OnTrial.Select(spec => spec.Id)],
            OnTrial = [.. layers.OnTrial.Select(spec => spec.Id)],
            Variants = [.. _named.Where(entry => entry.Expert != entry.Model.Expert).Select(entry => entry.Expert)],
            Awaited = [.. awaited],
            Restarted = restarted,
            Outdated = outdated,
        });
        _files = files;

        ImmutableHashSet<ExpertId> WithModels(ImmutableHashSet<ExpertId> ids) =>
            ids.Union(wanted.Where(spec => spec.ListedBy is { } server && ids.Contains(server)).Select(spec => spec.Id));
    }

    private async Task<Turn> TakeTurnAsync(CancellationToken cancellationToken)
    {
        await _turns.WaitAsync(cancellationToken);
        return new(_turns);
    }

    private readonly struct Turn(SemaphoreSlim turns) : IDisposable
    {
        public void Dispose() => turns.Release();
    }
}
