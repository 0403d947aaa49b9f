using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Microsoft.Extensions.Options;
using Router.Api.Settings;

namespace Router.Api.Workers;

/// <summary>The supervisors of all experts, in the order of the catalogue. It sorts them into replicas and families, and says which are loaded before anybody asks.</summary>
internal sealed partial class ExpertSet
{
    /// <summary>Sorting looks at all of them. Beyond so many, changes of their states are gathered for <see cref="PausePerExpert"/> each, or a thousand would cost a million.</summary>
    private const int MaxSortedAtOnce = 64;

    private static readonly TimeSpan PausePerExpert = TimeSpan.FromMicroseconds(100);

    /// <summary>How long a machine's model waits for the workers' digests before it becomes ready, so that it is not first one thing and then another.</summary>
    private static readonly TimeSpan DigestWait = TimeSpan.FromSeconds(10);

    private readonly Supervision _with;
    private readonly OwnDigests _digests;
    private readonly ITokenizerFiles _files;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly HashSet<ExpertSupervisor> _first = [], _offered = [];
    private readonly HashSet<ExpertId> _registered = [];
    private volatile Snapshot _now = new([], new());
    private volatile ReplicaGroups _groups = new();
    private int _isDue;
    private TaskCompletionSource _nextUpdate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ImmutableHashSet<ExpertId> _offline = [];
    private ExpertLayers _layers = new();
    private bool _stopping;

    public ExpertSet(
        IExpertActors actors, IExpertTransport transport, ITokenizerFiles files, Residency residency, IOptions<RegistryOptions> options, IdlePace pace, TimeProvider time,
        ILoggerFactory loggers, IReplicaStandings? standings = null)
    {
        _with = new(actors, transport, residency, options.Value, pace, time, loggers.CreateLogger<ExpertSupervisor>(), RejectsAsync, OnChangedAsync) { Standings = standings };
        _digests = new(actors, time, Update);
        (_files, _logger, Families) = (files, loggers.CreateLogger<ExpertRegistry>(), new(options.Value.TokenizerGrace, time));
    }

    public ExpertFamilies Families { get; }

    public ImmutableArray<ExpertSupervisor> All => _now.All;

    /// <summary>Those that are not on joined machines.</summary>
    public ImmutableArray<ExpertSupervisor> Own => _now.Own;

    public ReplicaGroups Groups => _groups;

    /// <inheritdoc cref="IExpertDirectory.IsStarting"/>
    public bool IsStarting
    {
        get
        {
            lock (_gate)
                return _layers.Catalogue is null || _first.Any(e => e is { Status.Model: null, IsCold: true, IsLoading: true })
                    || (Volatile.Read(ref _isDue) > 0 && Families.All[0].Leader is null);
        }
    }

    public ExpertSupervisor? Find(ExpertId id) => _now.ById.GetValueOrDefault(id);

    /// <inheritdoc cref="WorkerList"/>
    public IReadOnlyList<WorkerProfile> Workers()
    {
        // A mesh without experts of its own has not needed the list so far.
        _with.Placer?.Workers.Start();
        return _with.Placer?.Workers.All ?? [];
    }

    public bool IsUntrusted(ExpertId id) => _now.Untrusted.Contains(id);

    /// <summary>Its card or its connection has only just come, so no pool has it yet.</summary>
    public bool IsUnsorted(ExpertId id) => Volatile.Read(ref _isDue) > 0 && Find(id) is { Status: { Model: not null, State: not ExpertState.Refused } status } expert
        && (Families.Of(id) is null || (status.State == ExpertState.Ready && _groups.PeerOf(expert) is null));

    public bool IsOffline(ExpertId id) => _offline.Contains(id);

    /// <summary>It is loaded as soon as its header is read, even if others have to make room.</summary>
    public void LoadNext(ExpertId id)
    {
        lock (_gate)
        {
            _registered.Add(id);
            _offered.RemoveWhere(e => e.Spec.Id == id);
            Update();
        }
    }

    /// <summary>Makes the experts those that the layers want, in that order; the ones that are there already run on. For one caller at a time.</summary>
    /// <param name="starts">False: new ones wait for <see cref="Start"/>.</param>
    /// <param name="again">An expert that begins anew even if it is the same.</param>
    /// <param name="changed">Experts whose files have changed. Their workers forget them, and they begin anew.</param>
    public async Task ReconcileAsync(ExpertLayers layers, bool starts, CancellationToken cancellationToken, ExpertId? again = null, IReadOnlySet<ExpertId>? changed = null)
    {
        var (wanted, isFirst) = (layers.Wanted, _layers.Catalogue is null);
        _offline = [.. layers.Stored.Offline];
        var (specs, untrusted) = (wanted.ToDictionary(spec => spec.Id), Snapshot.UntrustedOf(layers));
        var gone = All.Where(e => !specs.ContainsKey(e.Spec.Id)).ToArray();
        if (gone.Length > 0)
            Put(All.Except(gone), _layers);
        foreach (var expert in gone)
            await RetireAsync(expert, cancellationToken);
        var outdated = All.Where(e => changed?.Contains(e.Spec.ReplicaOf ?? e.Spec.Id) == true).ToHashSet();
        var replaced = All.Where(e => outdated.Contains(e) || (e.Spec.ReplicaOf ?? e.Spec.Id) == again || specs[e.Spec.Id] != e.Spec
            || specs[e.Spec.Id].KeepAlive != e.Spec.KeepAlive || (e.IsJoined && untrusted.Contains(e.Spec.Id) != IsUntrusted(e.Spec.Id))).ToHashSet();
        await Task.WhenAll(replaced.Select(e => outdated.Contains(e) ? RetireAsync(e, cancellationToken) : e.StopAsync()));
        lock (_gate)
        {
            if (_stopping)
                return;
            var experts = wanted.ConvertAll(spec => Find(spec.Id) is { } known && !replaced.Contains(known) ? known
                : Supervise(spec, layers, untrusted, isFirst || (Find(spec.Id) is not null && layers.Catalogue != _layers.Catalogue) || changed?.Contains(spec.Id) == true));
            Put(experts, layers);
        }
        if (starts)
            Start();
    }

    public void Start()
    {
        // The gate comes with the workers' catalogue, and a pool needs it from its first expert on.
        if (_layers.Catalogue is null)
            return;
        foreach (var expert in All)
            expert.Start();
    }

    public async Task StopAsync()
    {
        lock (_gate)
            _stopping = true;
        _digests.KeepOnly(ImmutableHashSet<ExpertSupervisor>.Empty);
        await Task.WhenAll(All.Select(e => e.StopAsync()));
        await (_with.Placer?.Workers.StopAsync() ?? Task.CompletedTask);
        await (_with.Gateways?.StopAsync() ?? Task.CompletedTask);
    }

    /// <param name="isFirst">The default ensemble waits for its header, if the catalogue names it.</param>
    private ExpertSupervisor Supervise(ExpertSpec spec, ExpertLayers layers, HashSet<ExpertId> untrusted, bool isFirst)
    {
        var isOwn = MachineModel.MachineOf(spec.ModelPath) is null ? _with.Options.OwnWorkers : !untrusted.Contains(spec.Id);
        var isOfCatalogue = isFirst && layers.Catalogue?.Experts.Any(entry => entry.Id == spec.Id) == true;
        var expert = new ExpertSupervisor(spec, ReplicaId.FirstOf(spec.Id), isOwn, isOfCatalogue, _with);
        if (isOfCatalogue)
            _first.Add(expert);
        return expert;
    }

    private async Task RetireAsync(ExpertSupervisor expert, CancellationToken cancellationToken)
    {
        try
        {
            await expert.StopAsync(retires: true, cancellationToken);
        }
        catch (ExpertUnreachableException unreachable)
        {
            LogNotRetired(expert.Spec.Id, unreachable.Reason);
        }
    }

    private void Put(IEnumerable<ExpertSupervisor> experts, ExpertLayers layers)
    {
        lock (_gate)
        {
            (_now, _layers) = (new([.. experts], layers), layers);
            _digests.KeepOnly(Own.ToHashSet());
            _first.IntersectWith(All);
            _offered.IntersectWith(All);
            _with.Pace.Experts = All.Length;
            Update();
        }
    }

    private Task OnChangedAsync()
    {
        if (All.Length <= MaxSortedAtOnce)
        {
            Update();
            return Task.CompletedTask;
        }
        var updated = Volatile.Read(ref _nextUpdate).Task;
        if (Interlocked.Increment(ref _isDue) == 1)
            _ = UpdateSoonAsync();
        return updated;
    }

    private async Task UpdateSoonAsync()
    {
        for (var due = 1; due > 0; due = Interlocked.Add(ref _isDue, -due))
        {
            await Task.Delay(PausePerExpert * All.Length, _with.Time, CancellationToken.None);
            // In this order, a change that gets the new task is not counted in this turn, so another one follows.
            due = Volatile.Read(ref _isDue);
            var updated = Interlocked.Exchange(ref _nextUpdate, new(TaskCreationOptions.RunContinuationsAsynchronously));
            Update();
            updated.SetResult();
        }
    }

    private void Update()
    {
        lock (_gate)
        {
            var groups = _stopping ? _groups : new(All, _now.Untrusted, _with.Options.UntrustedReplicas, _digests, _groups);
            Families.Update(All, _offline, groups, isComplete: _layers.Catalogue is not null);
            _groups = groups;
            // In order, so that the same ones are loaded at every start where not all fit.
            foreach (var expert in All.TakeWhile(e => !(e is { Card: null, IsLoading: true } && _first.Contains(e))).Where(e => e.Card is not null && !_offered.Contains(e)))
                Offer(expert);
        }
    }

    /// <summary>The default ensemble, what it embeds with, and what people have just asked for.</summary>
    private void Offer(ExpertSupervisor expert)
    {
        var id = expert.Spec.Id;
        var isAsked = _registered.Remove(id);
        if (!isAsked && Families.Of(id) != Families.All[0] && (expert.IsJoined || !(expert.Card!.EmbeddingsOnly || _layers.Admitted.Contains(expert.Spec))))
            return;
        _offered.Add(expert);
        _with.Residency.Preload(id, evicts: isAsked);
    }

    /// <summary>Has the expert's tokenizer fetched, so that it can join an answer at any moment.</summary>
    private async Task<string?> RejectsAsync(ExpertStatus expert, CancellationToken cancellationToken)
    {
        try
        {
            await _files.FetchAsync(ReplicaId.FirstOf(expert.Id), expert.Model!, TokenizerSource.IsProven(expert), cancellationToken);
        }
        catch (InvalidDataException fault)
        {
            return $"Its tokenizer cannot be used. {fault.Message}";
        }
        if (expert.Model is { Digest: not null } card)
            await Task.WhenAll(Own.Where(e => e is { Spec.ReplicaOf: null, Card: { } own } && ModelTraits.Of(own) == ModelTraits.Of(card)).Select(e => _digests.WaitAsync(e, e.Card!)))
                .WaitAsync(DigestWait, _with.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Find(expert.Id) is not { HasTokenizer: false })
            return null;
        for (var since = _with.Time.GetTimestamp(); IsStarting && _with.Time.GetElapsedTime(since) < _with.Options.TokenizerGrace;)
            await Task.Delay(Supervision.LoadingPause, _with.Time, cancellationToken);
        Update();
        return Families.Of(expert.Id) is null || expert.Model!.EmbeddingsOnly
            ? "Its machine runs an earlier release, which can only serve a model of one of the mesh's families. Update the machine."
            : null;
    }

    private sealed record Snapshot(ImmutableArray<ExpertSupervisor> All, ExpertLayers Layers)
    {
        public ImmutableArray<ExpertSupervisor> Own { get; } = [.. All.Where(e => !e.IsJoined)];

        public HashSet<ExpertId> Untrusted { get; } = [.. UntrustedOf(Layers).Except(All.Where(e => !e.IsJoined).Select(e => e.Spec.Id))];

        public Dictionary<ExpertId, ExpertSupervisor> ById { get; } = All.ToDictionary(e => e.Spec.Id);

        public static HashSet<ExpertId> UntrustedOf(ExpertLayers layers) => [.. layers.Joined.Where(joined => !joined.IsOwn).Select(joined => joined.Spec.Id)];
    }

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} was removed, but its worker is unreachable and will unload it later: {Reason}")]
    private partial void LogNotRetired(ExpertId expert, string reason);
}
