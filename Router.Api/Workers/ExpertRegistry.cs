using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;
using Microsoft.Extensions.Options;
using Router.Api.Settings;

namespace Router.Api.Workers;

/// <summary>Which experts this mesh has: those of the catalogue (<c>Mesh:Models</c>), those registered at run time, and those that people govern.</summary>
internal sealed partial class ExpertRegistry(
    ExpertSet experts, ISpecStore store, IOptions<RegistryOptions> options, IHostEnvironment environment, TimeProvider time, ILogger<ExpertRegistry> logger)
    : BackgroundService, IExpertDirectory
{
    private static readonly TimeSpan StoreGrace = TimeSpan.FromMinutes(1), PollInterval = TimeSpan.FromSeconds(5), SettleTime = TimeSpan.FromMilliseconds(400);
    private readonly SemaphoreSlim _changes = new(1);
    private volatile ExpertLayers _layers = new();
    private Dictionary<ExpertId, ExpertSpec> _entries = [];
    private volatile OrderedDictionary<ExpertId, ExpertSpec> _own = [];
    private volatile Dictionary<ExpertId, ExampleQuestions> _examples = [];
    private volatile ExpertFiles _files = new();
    private bool _isStarted;

    /// <inheritdoc cref="ExpertLayers.Catalogue"/>
    public Catalogue? Catalogue => _layers.Catalogue;

    public IReadOnlyList<EnsembleSpec> Ensembles => _layers.Catalogue?.Ensembles ?? [];

    public bool IsStarting => experts.IsStarting;

    public IReadOnlyList<ExpertStatus> List() => [.. experts.All.Select(e => e.Status)];

    public IReadOnlyList<ExpertStatus> ListOwn() => [.. experts.Own.Select(e => e.Status)];

    public ExpertStatus? Find(ExpertId name) => experts.Find(name)?.Status switch
    {
        { } status when experts.IsUnsorted(name) => status with { State = ExpertState.Loading, Model = experts.Families.Of(name) is null ? null : status.Model },
        var status => status,
    };

    public IReadOnlyList<ExpertId> Experts => experts.Groups.Experts;

    public ExpertId ExpertOf(ExpertId name) => experts.Groups.ExpertOf(name);

    public IReadOnlyList<ExpertId> ReplicasOf(ExpertId name) => experts.Groups.ReplicasOf(name);

    public IReadOnlyList<ExpertId> ServingReplicasOf(ExpertId name) => experts.Groups.ServingReplicasOf(name);

    public bool IsUntrusted(ExpertId replica) => experts.IsUntrusted(replica);

    public bool IsOnlyByName(ExpertId replica) => experts.Groups.IsOnlyByName(replica);

    public bool IsUndecided(ExpertId replica) => experts.Groups.IsUndecided(replica);

    public string NameOf(ExpertId id) => _entries.GetValueOrDefault(id)?.GivenName ?? (SpecOf(id) is { } spec ? PulledNames.NameOf(spec) : null) ?? id.Value;

    public IReadOnlyList<string> AliasesOf(ExpertId id) => _entries.GetValueOrDefault(id)?.Aliases ?? [];

    public IReadOnlyList<ModelTag> TagsOf(ExpertId id) => _entries.GetValueOrDefault(ExpertOf(id))?.Tags ?? [];

    /// <summary>Only the first replica's card counts, so a machine that brings a copy of an expert cannot change its field.</summary>
    public IReadOnlyList<string> ExamplesOf(ExpertId id)
    {
        var expert = ExpertOf(id);
        return _examples.GetValueOrDefault(expert) ?? experts.Find(expert)?.Examples ?? ExampleQuestions.None;
    }

    public bool HasVotedExamples(ExpertId id) => _layers.HasVotedExamples(id);

    public bool IsOffline(ExpertId id) => experts.IsOffline(id);

    public bool IsLoading(ExpertId? id) =>
        id is { } one ? (experts.Find(one) is { IsLoading: true } || experts.IsUnsorted(one)) && !IsOffline(one) : experts.All.Any(e => IsLoading(e.Spec.Id));

    public bool IsCold(ExpertId id) => experts.Find(id) is { IsCold: true };

    public string? ModelPathOf(ExpertId id) => SpecOf(id)?.ModelPath;

    /// <summary>A supervisor outlives a change of the number of replicas, so its own specification may have an old one.</summary>
    public ExpertSpec? SpecOf(ExpertId id) => experts.Find(id)?.Spec is var running && _own.TryGetValue(id, out var wanted) && wanted == running ? wanted : running;

    public async Task<ExpertStatus> RegisterAsync(ExpertSpec spec, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        RefuseFurtherReplica(spec.Id, "Choose another name.");
        var same = experts.Find(spec.Id) is { } known && known.Spec == spec ? known.Status : null;
        // The same model keeps its examples unless others are given.
        var had = same is null ? null : _examples.GetValueOrDefault(spec.Id);
        spec = spec with { Examples = spec.Examples ?? had };
        if (same is null or { State: ExpertState.Refused } || SpecOf(spec.Id)!.Replicas != spec.Replicas || !Equals(had, ExampleQuestions.OrNull(spec.Examples)))
            await StoreAsync(stored => stored.With(spec), cancellationToken, again: same is { State: ExpertState.Refused } ? same.Id : null);
        experts.LoadNext(spec.Id);
        return experts.Find(spec.Id)?.Status ?? new() { Id = spec.Id, State = ExpertState.Refused, Reason = "It was removed by a vote." };
    }

    public async Task<bool> RemoveAsync(ExpertId id, CancellationToken cancellationToken)
    {
        RefuseFurtherReplica(id, "Remove that expert, or lower its 'replicas' in the catalogue or with POST /mesh/experts.");
        return await ChangeAsync(id, stored => stored.Without(id), cancellationToken);
    }

    public Task<bool> SetOfflineAsync(ExpertId id, bool offline, CancellationToken cancellationToken) =>
        ChangeAsync(id, stored => stored.WithOffline(id, offline), cancellationToken);

    public Task<bool> SetExamplesAsync(ExpertId id, ExampleQuestions examples, CancellationToken cancellationToken) =>
        ChangeAsync(id, stored => stored.With(new GivenExamples(id, examples)), cancellationToken);

    public async Task GovernAsync(
        IReadOnlyList<ExpertSpec> admitted, IReadOnlyList<ExpertId> removed, CancellationToken cancellationToken, IReadOnlyList<JoinedExpert>? joined = null)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        await ApplyAsync(_layers with { Admitted = admitted, Removed = removed, Joined = joined ?? [] }, cancellationToken);
    }

    public async Task GovernReplicasAsync(IReadOnlyDictionary<ExpertId, int> replicas, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        if (!replicas.SequenceEqual(_layers.Replicas))
            await ApplyAsync(_layers with { Replicas = replicas }, cancellationToken);
    }

    public async Task GovernExamplesAsync(IReadOnlyList<GivenExamples> examples, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        if (!examples.SequenceEqual(_layers.VotedExamples))
            await ApplyAsync(_layers with { VotedExamples = examples }, cancellationToken);
    }

    public async Task SetCatalogueAsync(Catalogue catalogue, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        // The catalogue's experts wait for the store, which knows those that were removed.
        await ApplyAsync(_layers with { Catalogue = catalogue }, cancellationToken, starts: _isStarted);
        await RestartAsync(_files.Changed(_files.All, IsSettled));
    }

    public async ValueTask<bool> FollowFilesAsync(IEnumerable<ExpertId> ids, CancellationToken cancellationToken)
    {
        if (_files.Changed(ids) is not { Count: > 0 } changed)
            return false;
        using var turn = await TakeTurnAsync(cancellationToken);
        await RestartAsync(_files.Changed(changed));
        return true;
    }

    /// <exception cref="CatalogException">The catalogue cannot be read: the router does not start.</exception>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (options.Value.Tokenizer is { Length: > 0 } file)
            experts.Families.Give(CardOfTokenizer(Path.GetFullPath(file, environment.ContentRootPath)));
        var models = options.Value.Models;
        var catalogue = models.Length == 0 ? Catalogue.Empty : ModelName.IsOfWorkers(models) ? null : ModelCatalog.ReadAll(models, environment.ContentRootPath);
        using (await TakeTurnAsync(cancellationToken))
            await ApplyAsync(_layers with { Catalogue = catalogue }, cancellationToken, starts: false);
        await base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await experts.StopAsync();
    }

    /// <summary>
    /// Starts the catalogue's experts, but for those that were removed, and adds what was registered before the last restart. A store that does not answer is not
    /// waited for: what it has to say then comes later. After that it follows what admins change at other routers.
    /// </summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (started, isSaid) = (time.GetTimestamp(), false);
        await Backoff.UntilAsync(async () =>
        {
            using var turn = await TakeTurnAsync(stoppingToken);
            try
            {
                await ApplyAsync(_layers with { Stored = await store.LoadAsync(stoppingToken) }, stoppingToken);
                return true;
            }
            catch (SpecStoreException fault)
            {
                // Router and sidecar start side by side: for a while that is nothing to tell.
                if (!isSaid && (isSaid = time.GetElapsedTime(started) > StoreGrace))
                    LogNoStore(fault.Message);
                _isStarted = true;
                experts.Start();
                return false;
            }
        }, options.Value.MaxRetryDelay, time, stoppingToken);
        using var timer = new PeriodicTimer(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // Experts that were added at run time have no watcher, and a network share tells none of a write.
            await FollowFilesAsync(_files.Changed(_files.All, IsSettled), stoppingToken);
            await FollowStoreAsync(stoppingToken);
        }
    }

    /// <summary>It reads without the turn, so a store that hangs holds up no vote.</summary>
    private async Task FollowStoreAsync(CancellationToken cancellationToken)
    {
        try
        {
            var known = _layers.Stored;
            if (await store.LoadAsync(cancellationToken) is var stored && stored.IsSame(known))
                return;
            using var turn = await TakeTurnAsync(cancellationToken);
            // A change at this router may be newer than what was read.
            if (ReferenceEquals(known, _layers.Stored))
                await ApplyAsync(_layers with { Stored = stored }, cancellationToken);
        }
        catch (SpecStoreException)
        {
            // The experts stay as they are until the next poll.
        }
    }

    /// <summary>A file that is still being written is read when that has ended. Another computer's clock may have dated it.</summary>
    private bool IsSettled(DateTimeOffset modified) => (time.GetUtcNow() - modified).Duration() >= SettleTime;

    /// <summary>It takes no token: a client that leaves must not leave the change half done.</summary>
    private Task RestartAsync(HashSet<ExpertId> changed) => changed.Count == 0 ? Task.CompletedTask : ApplyAsync(_layers, CancellationToken.None, _isStarted, changed: changed);

    private static ModelCard CardOfTokenizer(string path)
    {
        using var tokenizer = ModelTokenizer.Load(path);
        return new()
        {
            Name = Path.GetFileName(path),
            ModelPath = path,
            TokenizerFingerprint = tokenizer.Fingerprint,
            OrdinaryTokens = tokenizer.OrdinaryTokens,
            Family = tokenizer.Family,
            PromptFormat = tokenizer.PromptFormat,
            VocabularySize = tokenizer.VocabularySize,
            ContextLength = 0,
            Parameters = 0,
            MemoryBytes = 0,
            TokensPerSecond = 0,
            PromptTokensPerSecond = 0,
        };
    }

    private void RefuseFurtherReplica(ExpertId id, string hint)
    {
        if (SpecOf(id)?.ReplicaOf is { } expert)
            throw ApiErrors.Invalid("id", $"'{id}' is a replica of the expert '{expert}'. {hint}", "expert_is_replica");
    }

    /// <returns>False when no such expert is known.</returns>
    private async Task<bool> ChangeAsync(ExpertId id, Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        if (experts.Find(id) is null)
            return false;
        await StoreAsync(change, cancellationToken);
        return true;
    }

    private async Task StoreAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken, ExpertId? again = null)
    {
        await store.ChangeAsync(change, cancellationToken);
        await ApplyAsync(_layers with { Stored = change(_layers.Stored) }, cancellationToken, again: again);
    }

    private async Task ApplyAsync(ExpertLayers layers, CancellationToken cancellationToken, bool starts = true, ExpertId? again = null, HashSet<ExpertId>? changed = null)
    {
        _isStarted |= starts;
        (_layers, _entries, _own) = (layers, layers.Catalogue?.Experts.ToDictionary(spec => spec.Id) ?? [], layers.Own);
        _examples = layers.Examples(_examples);
        // Stamped before a worker reads them, but shown only afterwards: until then requests wait for the turn.
        var files = new ExpertFiles(_files, _own.Values, layers.Catalogue, changed ?? []);
        await experts.ReconcileAsync(layers, starts, cancellationToken, again, changed);
        _files = files;
    }

    private async Task<Turn> TakeTurnAsync(CancellationToken cancellationToken)
    {
        await _changes.WaitAsync(cancellationToken);
        return new(_changes);
    }

    private readonly struct Turn(SemaphoreSlim changes) : IDisposable
    {
        public void Dispose() => changes.Release();
    }

    [LoggerMessage(LogLevel.Warning, "Failed to read the experts added at run time, will retry: {Reason}")]
    private partial void LogNoStore(string reason);
}
