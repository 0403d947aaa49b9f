using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Queueing;
using Mesh.Pools.Replicas;
using Mesh.Pools.Voting;

namespace Mesh.Pools;

/// <summary>Has the experts of one request loaded, and keeps them so until it is disposed. It waits for one replica of each; the others come along as they can.</summary>
internal sealed class ModelClaim(
    ModelChoice choice, ModelChooser chooser, TimeSpan? keepAlive, ExpertDirectory experts, IPoolRules rules, Residency residency, LoadingWait wait,
    WorkerWait workers, Random random) : IDisposable
{
    /// <summary>How often a request claims anew because another replica than the held one became ready first.</summary>
    private const int MaxClaims = 3;

    /// <summary>The request itself may be what ends its worker.</summary>
    private const int MaxAttempts = 3;

    private readonly ReplicaLookup _replicas = chooser.Replicas;
    private readonly SpareHolds _spares = new(experts, chooser.Replicas, residency, random);
    private readonly Lock _following = new();
    private Hold? _hold, _ofJoined;
    private Lineup? _newest = choice.Lineup;
    private ExpertFilter? _wanted;
    private List<ExpertId>? _relieved;
    private long _began = wait.Now, _tokens;
    private bool _isDisposed;

    public ModelChoice Choice { get; private set; } = choice;

    public TimeSpan? KeepAlive => keepAlive;

    public Arrival Arrival { get; } = new(wait.Requester) { At = wait.Now };

    /// <inheritdoc cref="Demand.SpareOnly"/>
    public bool SpareOnly { get; init; }

    /// <inheritdoc cref="ModelLease.Advice"/>
    public MakerAdvice? Advice => FileNames.AdviceFor(Members, experts);

    /// <inheritdoc cref="ModelLease.ThinksUnasked"/>
    public bool ThinksUnasked => FileNames.ThinksUnasked(Members, experts);

    /// <summary>The members that fit into memory together.</summary>
    public IReadOnlyList<ExpertStatus> Members { get; private set => (field, _wanted) = (value, null); } = Packing.Fitting(choice.Members, 0);

    /// <summary>Admits <see cref="Members"/>, and to the default ensemble also a voter that joins it later. The same object until it changes.</summary>
    public ExpertFilter Wanted => _wanted ??= new(Choice.IsOpen ? null : Members.Select(e => e.Id), Choice.IsOpen ? Excluded() : null, _relieved)
    {
        OwnMachines = _replicas.OwnMachines,
        Projector = _replicas.Projector,
    };

    /// <inheritdoc cref="ModelLease.Specialists"/>
    public IEnumerable<ExpertId> Specialists => Members.Select(e => e.Id).Where(IsSpecialist);

    /// <inheritdoc cref="ModelLease.Fallback"/>
    public FallbackReport? Fallback { get; private set; } = choice.Lineup is { } lineup ? chooser.Lineups.FallbackOf(lineup) : null;

    /// <summary>Whether the request would have to wait for a load that is under way.</summary>
    public bool IsLoading => IsAnyAwaited(Current());

    /// <inheritdoc cref="ModelLease.AwaitsReplica"/>
    public bool AwaitsReplica => _hold is { } hold && (hold.IsWaiting || (hold.IsGranted && hold.Experts.Any(IsComing)) || _replicas.IsAnyParked(Members));

    /// <inheritdoc cref="WorkerWait.HasWaited"/>
    public bool HasWaitedForWorker => workers.HasWaited;

    private ExpertId? Only => Choice.IsAlone ? Members[0].Id : null;

    public string NameOf(ExpertId expert) => experts.NameOf(expert);

    /// <inheritdoc cref="ModelChooser.Draw"/>
    public void Draw(int[] prompt, ulong owner, IEnumerable<string> named, int readers, ulong? key)
    {
        var unloaded = new List<ExpertId>();
        Choice = chooser.Draw(Choice, prompt, owner, named, readers, key, random, unloaded.Add);
        Members = Packing.Fitting(Choice.Members, 0);
        // They get their turn later, if there is room for them.
        foreach (var expert in unloaded.Take(keepAlive == TimeSpan.Zero || SpareOnly ? 0 : readers))
            residency.Preload(expert, evicts: false);
    }

    /// <summary>
    /// An untrusted expert of another family would write alone, where nobody caps its weight. One that does not fit into memory beside the members would wait for
    /// this very request.
    /// </summary>
    /// <inheritdoc cref="ModelLease.Reaches"/>
    public bool Reaches(ExpertId expert, bool anyFamily) =>
        (chooser.PoolOf(expert) == Choice.Pool ? Choice.IsPartial && Choice.Lineup?.IsMember(expert) != false
            : (Choice.IsOpen || Choice.IsPartial) && anyFamily && !experts.IsUntrusted(expert) && !experts.IsUnlisted(expert))
        && _replicas.CanAnswer(expert) && _replicas.Member(expert) is { Model.EmbeddingsOnly: false } member && Packing.Shortage([.. Members, member], 0) is null;

    /// <summary>Starts the load, and waits until llama.cpp has accepted the vocabulary. The router can then read it while the worker reads the weights.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        await HoldAsync(0, cancellationToken);
        await wait.WhileAsync(() => Current().FirstOrDefault() is { Progress: 0 } first && IsAnyAwaited([first]), Only, Choice.Pool.Queue, _began, cancellationToken);
    }

    /// <param name="longest">Tokens of the longest prompt. Where not all members fit, those that can read it come first.</param>
    /// <param name="tokens">That each member will hold for the request.</param>
    /// <exception cref="ApiException">Unavailable: it failed to load, the wait was too long, or the mesh is halted.</exception>
    public async ValueTask LoadAsync(int longest, long tokens, CancellationToken cancellationToken)
    {
        Members = Packing.Fitting([.. Members.OrderBy(e => e.Model!.ContextLength <= longest)], DemandOf(tokens));
        _tokens = tokens;
        var (isLoaded, claims) = (false, 0);
        List<ExpertStatus> current;
        do
        {
            await workers.WaitAsync(Members, _replicas, Only, Choice.Pool.Queue, cancellationToken);
            isLoaded = await WaitForWorkerAsync(cancellationToken);
            if (isLoaded)
            {
                await HoldAsync(tokens, cancellationToken);
                isLoaded = await wait.WhileAsync(() => IsLoading, Only, Choice.Pool.Queue, _began, cancellationToken);
            }
            current = Current();
        }
        while (isLoaded && (HasLostWorker(current) || _replicas.IsAnyParked(Members)
            || (++claims < MaxClaims && (ChangeLeader(null) || current.Exists(NeedsNewClaim)))));
        (_relieved, _wanted) = ([.. Relieved().Except(current.Select(e => e.Id))], null);
        if (Only is { } only && (current.FirstOrDefault() ?? throw ApiErrors.ModelNotFound(only.Value)) is { State: not ExpertState.Ready } expert)
            throw ModelChooser.NotReady(expert);
        if (current is [var first, ..] && current.TrueForAll(e => e.MissingBytes > 0))
            throw ModelChooser.NotReady(first);
        if (!isLoaded)
            throw ModelChooser.StillLoading();
    }

    /// <inheritdoc cref="ModelLease.DespiteRestartsAsync"/>
    public async Task<T> DespiteRestartsAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var streams = Streams();
            try
            {
                return await work();
            }
            catch (Exception fault) when (fault is ApiException { Kind: ErrorKind.Unavailable } or NoExpertException
                && attempt < MaxAttempts && rules.MaySpeak && (streams.Count == 0 || streams.Exists(stream => stream.Closed.IsCompleted)))
            {
                if (!await wait.WhileAsync(IsComingBack, Only, Choice.Pool.Queue, wait.Now, cancellationToken) || Streams().Count == 0)
                    throw;
            }
        }

        List<IExpertConnection> Streams() => [.. Current().Select(e => experts.Now.Find(new(e.Id))?.Connection).OfType<IExpertConnection>()];

        bool IsComingBack()
        {
            // If the table learns of the loss only after this call, the next one has the other replica loaded.
            var substitutes = Choice.IsAlone && !SpareOnly;
            if (substitutes)
                Follow(null);
            return Streams().TrueForAll(stream => stream.Closed.IsCompleted) && Members.Any(e =>
                _replicas.IsWorthWaitingFor(e.Id) && (substitutes || _replicas.Best(e.Id) is not { State: ExpertState.Unloaded }));
        }
    }

    /// <inheritdoc cref="ModelLease.Follow"/>
    public ExpertFilter Follow(ExpertFilter? admitted)
    {
        lock (_following)
        {
            // The token loop waits for a load that is under way.
            if (!_isDisposed && _hold is not null && (ChangeLeader(admitted) || NeedsSubstitute()))
                _hold = residency.Hold(Current().Where(_replicas.IsAvailable).Select(e => e.Id), DemandOf(_tokens), keepAlive, _hold);
            if (_relieved is { Count: > 0 } && Relieved().ToHashSet() is var still && _relieved.RemoveAll(id => !still.Contains(id)) > 0)
                _wanted = null;
            return Wanted;
        }
    }

    /// <inheritdoc cref="Hold.IsInTheWay"/>
    public bool IsInTheWay => _hold is { IsInTheWay: true } || _ofJoined is { IsInTheWay: true };

    /// <summary>Gives its memory up if that keeps another caller's model out. <see cref="LoadAsync"/> must follow then, and has its whole timeout.</summary>
    public bool TryMakeWay()
    {
        lock (_following)
        {
            if (_hold is not { IsInTheWay: true })
                return false;
            _hold.Dispose();
            _ofJoined?.Dispose();
            _spares.Release();
            (_hold, _ofJoined, _began) = (null, null, wait.Now);
            return true;
        }
    }

    public void Dispose()
    {
        lock (_following)
            _isDisposed = true;
        _hold?.Dispose();
        _ofJoined?.Dispose();
        _spares.Release();
        workers.Dispose();
    }

    /// <summary>The table shows a load only a moment after its memory was granted.</summary>
    private bool IsComing(Resident held) => experts.IsLoading(held.Id)
        || (held is { IsIn: true, Account: not null } && experts.Find(held.Id) is { State: ExpertState.Unloaded });

    private IEnumerable<ExpertId> Relieved() => Members.SelectMany(e => _replicas.Relieved(e.Id));

    private bool IsSpecialist(ExpertId expert) => Choice.Lineup?.RoleOf(expert) == MemberRole.Specialist;

    /// <summary>Those that do not fit, and those without a vote. A voter keeps its vote to the end, even if a stronger model joins.</summary>
    private HashSet<ExpertId> Excluded()
    {
        var staying = Members.Select(e => e.Id).Where(name => !IsSpecialist(name) || _newest!.IsMember(name));
        var withoutVote = _newest?.Ranking.All.Select(one => one.Id).Where(name => !_newest.Votes(name)) ?? [];
        return [.. Choice.Members.Select(e => e.Id).Concat(withoutVote).Except(staying)];
    }

    /// <summary>Takes over the newest lineup. The members change only if no voter is left, or if the leader that was missed is back.</summary>
    /// <returns>Whether they have changed.</returns>
    private bool ChangeLeader(ExpertFilter? admitted)
    {
        if (Choice is not { IsOpen: true, Lineup: { } before } || Choice.Pool != chooser.Lineups.Pool)
            return false;
        var excluded = Excluded();
        var now = _newest = chooser.Lineups.Current(admitted);
        if (!excluded.SetEquals(Excluded()))
            _wanted = null;
        if (now.Leader is not { Id: var leader } || leader == before.Leader?.Id || !now.CanAnswer(leader))
            return false;
        var isBack = leader.Value == Fallback?.Leader && _replicas.Best(leader) is { State: ExpertState.Ready };
        Fallback ??= now.FallbackFor(before.Leader);
        if (!isBack && Members.Any(e => !IsSpecialist(e.Id) && now.CanAnswer(e.Id)))
            return false;
        Choice = Choice with { Lineup = now, Members = chooser.MembersBy(now) };
        Members = Packing.Fitting([.. Choice.Members.Take(MemberDraw.MaxWhole)], DemandOf(_tokens));
        return true;
    }

    private Demand DemandOf(long tokens) => new(tokens, HasImages: _replicas.Projector is not null) { SpareOnly = SpareOnly, Requester = wait.Requester };

    /// <summary>An ensemble waits in its token loop instead, and only if it has no other member.</summary>
    /// <returns>False: no worker has come in time.</returns>
    private ValueTask<bool> WaitForWorkerAsync(CancellationToken cancellationToken) => Only is { } only && _replicas.GraceLeft(only) is { } left
        ? wait.AtMostAsync(left, () => _replicas.GraceLeft(only) is not null, only, Choice.Pool.Queue, _began, cancellationToken)
        : new(true);

    /// <summary>However often that happens, the request waits again. The grace and the timeout of a load bound it.</summary>
    private bool HasLostWorker(List<ExpertStatus> current) => Only is { } only && current is [{ State: ExpertState.Unreachable or ExpertState.Loading }]
        && _replicas.IsWorthWaitingFor(only);

    private bool NeedsNewClaim(ExpertStatus replica) => replica.State is ExpertState.Ready or ExpertState.Unloaded && !Holds(replica.Id);

    /// <summary>No voter is ready any more, but one has a replica that this request could have loaded.</summary>
    private bool NeedsSubstitute()
    {
        var best = Members.Where(e => !IsSpecialist(e.Id) && _replicas.CanAnswer(e.Id)).Select(e => _replicas.Best(e.Id)).ToList();
        return !best.Exists(e => e is { State: ExpertState.Ready }) && best.Exists(e => e is not null && !Holds(e.Id));
    }

    private bool Holds(ExpertId replica) =>
        _spares.All.Prepend(_ofJoined).Prepend(_hold).Any(hold => hold?.Experts.Any(held => held.Id == replica) == true);

    private async ValueTask HoldAsync(long tokens, CancellationToken cancellationToken)
    {
        List<ExpertStatus> best;
        HashSet<ExpertId>? tried = null;
        while (Claim(best = Current(), tokens) is { IsGranted: false } hold)
        {
            (tried ??= []).UnionWith(best.Select(e => e.Id));
            // A spare may have the very memory that this request waits for.
            _spares.Release();
            if (!await WaitForMemoryAsync(hold, tried, cancellationToken))
                throw new NotReadyException(
                    "Other models are still using the memory that this one needs. Please try again later. `mesh ps` shows what is loaded.", Only);
            if (hold.IsGranted)
                break;
        }
        _spares.Take(Members, best, DemandOf(0), keepAlive);
        await experts.Settled;
    }

    /// <summary>It ends early when another worker of a fleet has a member, or is loading it.</summary>
    /// <param name="tried">These do not end it. A claim can close its own replica, and would then go back and forth.</param>
    private ValueTask<bool> WaitForMemoryAsync(Hold hold, HashSet<ExpertId> tried, CancellationToken cancellationToken)
    {
        return wait.ForAsync(hold, () => !Current().Exists(IsBetter), Only, Choice.Pool.Queue, _began, cancellationToken);

        bool IsBetter(ExpertStatus replica) => !tried.Contains(replica.Id)
            && experts.Now.Find(new(replica.Id)) is { FleetWorker: not null, Wanted: WantedState.Loaded, IsClosed: false };
    }

    private Hold Claim(List<ExpertStatus> best, long tokens)
    {
        if (!rules.MaySpeak)
            throw ApiErrors.Halted();
        // A joined machine can keep its memory for ever, so an ensemble that has members of its own does not wait for it.
        var joined = best.Where(e => e.Model is { IsJoined: true }).Select(e => e.Id).ToList();
        if (joined.Count == best.Count)
            joined.Clear();
        if (joined.Count > 0)
            _ofJoined = residency.Hold(joined, DemandOf(tokens), keepAlive, _ofJoined);
        var hold = _hold = residency.Hold(best.Select(e => e.Id).Except(joined), DemandOf(tokens), keepAlive, _hold);
        return SpareOnly && (!hold.IsGranted || _ofJoined is { IsGranted: false }) ? throw ApiErrors.NoRoom() : hold;
    }

    /// <summary>The best replica of each member, under its own name.</summary>
    private List<ExpertStatus> Current() => [.. Members.Select(e => _replicas.Best(e.Id) ?? experts.Find(e.Id)).OfType<ExpertStatus>()];

    /// <summary>An ensemble goes on without a member that is moving, being tried, short of memory or on a joined machine, as long as it has another.</summary>
    private bool IsAnyAwaited(List<ExpertStatus> members)
    {
        var isAnyReady = members.Exists(e => e.State == ExpertState.Ready);
        return members.Exists(e => e.State != ExpertState.Ready && experts.IsLoading(e.Id)
            && (!isAnyReady || (e is not { State: ExpertState.Loading, Reason: not null }
                && experts.Now.Find(new(e.Id)) is { IsCold: true } && rules.Admits(Choice.Pool, e.Id))));
    }
}
