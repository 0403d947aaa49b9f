using Mesh.Contracts.Experts;
using Mesh.Pools.Metering;

namespace Mesh.Pools.Memory;

/// <summary>
/// Decides which experts are loaded, so that each machine stays within its memory budget. Requests get memory in the order of their arrival, flex ones last. An expert that has
/// to make room takes no new requests, finishes those that it has, and is unloaded then. An expert's further replicas are loaded with it, into free memory only.
/// Safe for concurrent use.
/// </summary>
public sealed class Residency : IDisposable
{
    private readonly TimeProvider _time;
    private readonly Accounts _accounts;
    private readonly Dictionary<ExpertId, Resident> _residents = [];

    /// <summary>By the expert that they are replicas of.</summary>
    private readonly Dictionary<ExpertId, List<Resident>> _further = [];

    private readonly HashSet<ExpertId> _changed = [];
    private long _added, _loads;

    public Residency(TimeProvider time) => (_time, _accounts) = (time, new(time, OnExpiry, OnGranted));

    /// <summary>Is raised under the lock when <see cref="HasDecisions"/> becomes true. It must only take note.</summary>
    internal event Action? Decided;

    /// <summary>Whether <see cref="TakeDecisions"/> would return any.</summary>
    internal bool HasDecisions
    {
        get
        {
            lock (Gate)
                return _changed.Count > 0;
        }
    }

    /// <summary>Such an expert does not expire, because this router does not see its requests. It is asked under the lock.</summary>
    public Func<ExpertId, bool>? IsUsedElsewhere { get; init; }

    /// <summary>Guards the accounts and their holds.</summary>
    internal Lock Gate { get; } = new();

    internal long LastTicket { get; private set; }

    /// <summary>How many replicas have become ready so far.</summary>
    internal long Loads => Interlocked.Read(ref _loads);

    internal TimeProvider Time => _time;

    internal long Now => _time.GetTimestamp();

    /// <summary>Takes the expert into the accounts, in the place of another of its name, until the result is disposed.</summary>
    /// <param name="keepAlive">See <see cref="ExpertSpec.KeepAlive"/>.</param>
    /// <param name="replicaOf">See <see cref="ExpertSpec.ReplicaOf"/>.</param>
    public Resident Add(ExpertId expert, TimeSpan? keepAlive, ExpertId? replicaOf = null)
    {
        lock (Gate)
        {
            if (_residents.TryGetValue(expert, out var old))
                Remove(old);
            var resident = _residents[expert] = new(this, expert, replicaOf ?? expert, keepAlive, ++_added);
            if (resident.IsFurther && !_further.TryAdd(resident.Expert, [resident]))
                _further[resident.Expert].Add(resident);
            return resident;
        }
    }

    /// <summary>Claims memory for a request. Experts whose memory is not known are passed over, and so are replicas that have no worker.</summary>
    /// <param name="experts">They fit together, see <see cref="Packing.Fitting"/>.</param>
    /// <param name="keepAlive">How long they stay loaded afterwards. Negative: until memory is short. Null: as their entries or machines say.</param>
    /// <param name="earlier">Of the same request. It ends, and the new one takes its place in the order.</param>
    public Hold Hold(IEnumerable<ExpertId> experts, Demand demand, TimeSpan? keepAlive, Hold? earlier = null)
    {
        lock (Gate)
        {
            if (earlier is not null)
                _accounts.Withdraw(earlier);
            var asked = Find(experts).FindAll(r => !r.IsBarred);
            // Where the first replica is asked for too, it has the first right to free memory.
            var held = asked.FindAll(r => !r.IsFurther || r.IsIn || !asked.Exists(first => first.Id == r.Expert));
            var hold = new Hold(this, earlier?.Ticket ?? ++LastTicket, held, demand, keepAlive);
            if (demand.SpareOnly)
                _accounts.GrantIfFree(hold);
            else
                _accounts.Enqueue(hold);
            _accounts.Settle();
            return hold;
        }
    }

    /// <summary>Has it loaded before anybody asks for it.</summary>
    /// <param name="evicts">False: only if the memory is free and nobody waits for any on its machine.</param>
    public void Preload(ExpertId expert, bool evicts) => Change(() =>
    {
        if (Find([expert]) is not [{ CanLoad: true, TakesMemory: false } resident])
            return;
        if (evicts && !resident.IsFurther)
            _accounts.Enqueue(new(this, ++LastTicket, [resident], 0, null) { OnlyLoads = true });
        else if (TryEnter(resident))
            foreach (var replica in ReplicasBeside(resident))
                TryEnter(replica);
    });

    /// <summary>Unloads them, with their further replicas, as soon as they answer nothing.</summary>
    public void Unload(IEnumerable<ExpertId> experts) => Change(() =>
    {
        foreach (var resident in Find(experts).SelectMany(r => (_further.GetValueOrDefault(r.Id) ?? []).Prepend(r)))
        {
            resident.Displaced = null;
            if (!resident.IsIn)
                continue;
            (resident.AskedKeepAlive, resident.IsStopped) = (TimeSpan.Zero, true);
            _accounts.Open(resident);
        }
    });

    /// <summary>Sets free memory aside for a second copy of a model, until the result is disposed. Null: there is not enough.</summary>
    /// <param name="onNeeded">Is called under the lock when a request waits for this memory. It must only take note.</param>
    /// <param name="gpuBytes">What the copy would take of the GPUs with all its layers there.</param>
    /// <param name="replaced">The expert that moves. Beside its old copy on the same GPUs, all layers must fit. Other copies may leave layers to the CPU.</param>
    public IDisposable? TryReserve(MachineMemory machine, long bytes, Action? onNeeded = null, long gpuBytes = 0, Resident? replaced = null)
    {
        lock (Gate)
        {
            var account = _accounts.Open(machine.Machine);
            if (gpuBytes > 0 && replaced?.Machine?.Machine == machine.Machine && replaced.OnGpu.Bytes > 0
                && account.Gpus([]).Bytes + account.CopiesOnGpus.Sum(c => c.GpuBytes) + gpuBytes > machine.GpuBytes)
            {
                replaced.MayMeetOldCopy = true;
                return null;
            }
            if (Array.Exists(account.BudgetsOver([machine]), budget => account.BytesOn(budget, [], 0) + bytes > budget.BudgetBytes))
                return null;
            account.Copies.Add(new(this, machine, bytes, gpuBytes, onNeeded));
            return account.Copies[^1];
        }
    }

    /// <summary>When it will be unloaded if no request comes; for one that answers, counted from now. Null: it is not loaded, or stays until memory is short.</summary>
    public DateTimeOffset? ExpiryOf(ExpertId expert)
    {
        lock (Gate)
            return Find([expert]) is [{ IsIn: true, KeepAlive: { } time, Account: { } account } resident]
                ? _time.GetUtcNow() + (resident.IsHeld ? time : account.TimeLeft(resident))
                : null;
    }

    /// <summary>A number that rises whenever the replica becomes ready, and the cause of its present or coming load.</summary>
    public (long Number, LoadCause Cause) LoadOf(ExpertId replica)
    {
        lock (Gate)
            return !_residents.TryGetValue(replica, out var one) ? default
                : one is { IsReady: true, IsLeaving: false } ? one.LastLoad : (one.LastLoad.Number, one.NextCause);
    }

    public void Dispose()
    {
        lock (Gate)
            _accounts.Dispose();
    }

    /// <summary>Whether the loaded experts of its machine leave its GPUs too little for all of its layers.</summary>
    internal bool IsCrowded(Resident resident) => resident.Machine is { GpuBytes: > 0 } && !_accounts.Open(resident)!.Gpus([resident]).FitsWhole;

    internal void Report(Resident resident, ExpertStatus status, IEnumerable<IDisposable> replaces) => Change(() =>
    {
        var (couldLoad, counts) = (resident.CanLoad, _residents.GetValueOrDefault(resident.Id) == resident);
        _accounts.Open(resident);
        var asked = resident.AskedKeepAlive;
        resident.Take(status);
        _accounts.Place(resident, counts);
        foreach (var memory in replaces)
            memory.Dispose();
        // A new worker takes a model that waits for memory, rather than the one that is about to make room for it.
        if (counts && !couldLoad && ReplicasBeside(resident).Any(other => other.IsIn ? !other.IsClosed : other.Waiting.Count > 0))
            TryEnter(resident);
        if (resident is not { Reloads: true, IsLeaving: false })
            return;
        resident.Reloads = false;
        if (counts && status.State == ExpertState.Unloaded && TryEnter(resident))
            resident.AskedKeepAlive = asked;
    });

    internal void SetVotedKeepAlive(ReplicaId replica, TimeSpan? keepAlive) => Change(() =>
    {
        Of(replica).VotedKeepAlive = keepAlive;
        _accounts.Open(Of(replica));
    });

    /// <summary>For the table, which has added one for each of its rows.</summary>
    internal Resident Of(ReplicaId replica) => _residents[replica.Name];

    /// <summary>See <see cref="Resident.SupersededAt"/>.</summary>
    internal void Supersede(ReplicaId replica, bool isSuperseded) => Change(() =>
    {
        Of(replica).SupersededAt = isSuperseded ? LastTicket : null;
        _accounts.Open(Of(replica));
    });

    internal long CountLoad() => Interlocked.Increment(ref _loads);

    internal void OnChanged(Resident resident)
    {
        if (_changed.Add(resident.Id) && _changed.Count == 1)
            Decided?.Invoke();
    }

    /// <summary>What holds now for the replicas that may have changed since the last call.</summary>
    internal List<Decision> TakeDecisions()
    {
        lock (Gate)
        {
            var decisions = Find(_changed).ConvertAll(resident => resident.Decision);
            _changed.Clear();
            return decisions;
        }
    }

    /// <summary>What the replica has in memory goes on counting until the result is disposed; null: it has nothing.</summary>
    /// <param name="removes">It leaves the accounts in the same step, so that no request sees its memory twice.</param>
    internal IDisposable? KeepMemoryOf(Resident resident, bool removes = false)
    {
        lock (Gate)
        {
            using var removed = removes ? resident : null;
            if (resident is not { TakesMemory: true, Account: { } account, Machine: { } machine })
                return null;
            // Weights that another replica shares stay counted with that one.
            var bytes = account.BytesOn(machine, [], 0) - account.BytesOn(machine, [], 0, other => other == resident);
            account.Copies.Add(new(this, machine, bytes, resident.OnGpu.Bytes, null));
            return account.Copies[^1];
        }
    }

    internal bool TryBeginLoad(Resident resident)
    {
        lock (Gate)
        {
            if (resident.IsIn)
                resident.CheckRoom();
            var begins = resident is { IsIn: true, LacksMemory: false, GivesWay: false, Turns.MayLoad: true };
            resident.IsAtWorker |= begins;
            _accounts.Settle();
            return begins;
        }
    }

    /// <inheritdoc cref="RouterTurns.MayUnload"/>
    internal bool MayUnload(ReplicaId replica)
    {
        lock (Gate)
            return Of(replica).Turns.MayUnload;
    }

    internal void End(Hold hold) => Change(() => _accounts.Withdraw(hold));

    internal void Remove(Resident resident) => Change(() =>
    {
        if (_residents.GetValueOrDefault(resident.Id) != resident)
            return;
        _residents.Remove(resident.Id);
        _accounts.Place(resident, counts: false);
        if (_further.TryGetValue(resident.Expert, out var replicas) && replicas.Remove(resident) && replicas.Count == 0)
            _further.Remove(resident.Expert);
    });

    internal void Remove(Copy copy) => Change(() => _accounts.Open(copy.Machine.Machine).Copies.Remove(copy));

    private void Change(Action change)
    {
        lock (Gate)
        {
            change();
            _accounts.Settle();
        }
    }

    private void OnExpiry(object? machine) => Change(() => _accounts.Open((string)machine!));

    /// <summary>A request for one replica counts as a use of all, so they come and go together.</summary>
    private void OnGranted(Hold hold)
    {
        if (_further.Count == 0 || hold.Demand.SpareOnly)
            return;
        foreach (var replica in hold.Experts.DistinctBy(r => r.Expert).SelectMany(ReplicasBeside).Where(r => !r.IsHeld))
            if (replica.IsIn || (replica.KeepAliveAfter(hold) != TimeSpan.Zero && TryEnter(replica)))
            {
                replica.Renew(hold);
                _accounts.Open(replica);
            }
    }

    private List<Resident> Find(IEnumerable<ExpertId> experts) => [.. experts.Select(_residents.GetValueOrDefault).OfType<Resident>()];

    private IEnumerable<Resident> ReplicasBeside(Resident resident) =>
        _further.TryGetValue(resident.Expert, out var further) ? Find([resident.Expert]).Concat(further).Where(other => other != resident) : [];

    /// <summary>Has it loaded if that takes no other expert's memory.</summary>
    private bool TryEnter(Resident resident)
    {
        if (resident is not { CanLoad: true, TakesMemory: false })
            return false;
        if (_accounts.Open(resident)!.HasRoomFor(resident))
            resident.Enter();
        else
            resident.LacksMemory = true;
        OnChanged(resident);
        return resident.IsIn;
    }
}
