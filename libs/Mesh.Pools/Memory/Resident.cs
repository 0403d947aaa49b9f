using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Metering;

namespace Mesh.Pools.Memory;

/// <summary>One replica in the accounts of <see cref="Residency"/>. The table reports what the host says, and loads or unloads it as told. Safe for concurrent use.</summary>
public sealed class Resident : IDisposable
{
    private static readonly TimeSpan SupersededKeepAlive = TimeSpan.FromMinutes(5);

    private readonly Residency _residency;
    private readonly TimeSpan? _keepAlive;
    private volatile WantedState _wanted;
    private volatile bool _isSurplus;

    internal Resident(Residency residency, ExpertId id, ExpertId expert, TimeSpan? keepAlive, long number) =>
        (_residency, Id, Expert, _keepAlive, Number, Turns) = (residency, id, expert, keepAlive, number, new(residency.Time));

    public WantedState Wanted => _wanted;

    public bool IsIn => _wanted == WantedState.Loaded;

    public bool IsLeaving => _wanted == WantedState.Unloading;

    /// <summary>A request needs it.</summary>
    public bool IsHeld => Holds > 0;

    /// <summary>It is a replica without a worker of its own, so it must not be loaded. This takes effect with the next report that has a card.</summary>
    public bool IsSurplus
    {
        get => _isSurplus;
        set => _isSurplus = value;
    }

    public Obstacle Obstacle => IsBarred ? Obstacle.NoWorker : (IsFurther || IsIn) && LacksMemory ? Obstacle.NoMemory : Obstacle.None;

    internal ExpertId Id { get; }

    /// <summary>It is there only for a change's checks. No cure could name it, so it is not blamed for an eviction.</summary>
    internal bool IsOnTrial { get; set; }

    /// <summary>It has left for one that <see cref="IsOnTrial"/>, and comes back when that has gone.</summary>
    internal Displacement? Displaced { get; set; }

    internal Decision Decision => new(new(Id), Wanted, Obstacle, IsClosed);

    /// <summary>The one that it is a replica of.</summary>
    internal ExpertId Expert { get; }

    internal bool IsFurther => Id != Expert;

    /// <summary>In the order of registration.</summary>
    internal long Number { get; }

    /// <summary>The one that it counts in.</summary>
    internal MachineAccount? Account { get; set; }

    /// <summary>The requests that wait for it.</summary>
    internal HashSet<Hold> Waiting { get; } = [];

    internal bool IsIdle => !IsHeld && Waiting.Count == 0;

    internal bool AnswersOtherRouters => Load is { OtherSessions: > 0 };

    internal RouterTurns Turns { get; }

    /// <inheritdoc cref="Decision.IsClosed"/>
    internal bool IsClosed { get; private set; }

    /// <summary><see cref="IsSurplus"/> as of the last report.</summary>
    internal bool IsBarred { get; private set; }

    internal bool CanLoad => Facts is not null && !IsBarred;

    /// <summary>
    /// The last ticket before another replica had a split model whole, or could answer on a voted machine.
    /// A later request holds it only if that one may not answer, as in a quarantine.
    /// </summary>
    internal long? SupersededAt { get; set; }

    /// <summary>It is not loaded, and leaves when its answers have ended.</summary>
    internal bool GivesWay => LastTicket <= SupersededAt;

    /// <summary>
    /// The last ticket before it reported <see cref="ExpertStatus.NeedsReload"/> or <see cref="ExpertStatus.AwaitsUnload"/>.
    /// Later requests wait for its next load.
    /// </summary>
    internal long? OutdatedAt { get; private set; }

    /// <summary>It leaves only to be loaded again.</summary>
    internal bool Reloads { get; set; }

    /// <summary>It goes over that of its entry.</summary>
    internal TimeSpan? VotedKeepAlive { get; set; }

    /// <summary>The last attempt to load it found too little free memory.</summary>
    internal bool LacksMemory { get; set; }

    /// <summary>The last status that told its size and its machine. Null: nothing is known of its memory, so it is in no account.</summary>
    internal ExpertStatus? Facts { get; private set; }

    internal MachineMemory? Machine => Facts?.Memory;

    /// <summary>What it would take of its machine's GPUs with all its layers there.</summary>
    internal Footprint WholeOnGpu => new(Facts!.Model!.GpuBytes, Facts.Worker, Footprint.SharedOf(Facts.Model));

    /// <summary>What it has of them, or is about to get.</summary>
    internal Footprint OnGpu => IsReady && Facts!.Model!.Offload is { } offload ? WholeOnGpu with { Bytes = offload.GpuBytes } : WholeOnGpu;

    /// <summary>It got fewer layers on the GPUs because other experts were there.</summary>
    internal bool WasCrowded { get; private set; }

    /// <summary>It moves between workers on the same GPUs, so its next load may begin before the old copy is freed.</summary>
    internal bool MayMeetOldCopy { get; set; }

    internal bool TakesMemory => _wanted != WantedState.Unloaded;

    internal bool IsReady { get; private set; }

    /// <summary>It was loaded for work in spare memory, and nobody else has asked for it since. It is the first to make room.</summary>
    internal bool IsSpare { get; private set; }

    internal int Holds { get; private set; }

    /// <summary>Of the newest request that got it. An expert that takes no new requests therefore stays the oldest.</summary>
    internal long LastTicket { get; private set; }

    /// <summary>Requests up to this one came before it was ready. All of them get it, so that one load serves many.</summary>
    internal long OpenUntil { get; private set; }

    /// <summary>When its last request ended, or when it became ready.</summary>
    internal long IdleSince { get; private set; }

    /// <summary>By the last request; else by its entry or its machine. Null: for ever.</summary>
    internal TimeSpan? KeepAlive => AskedKeepAlive != TimeSpan.Zero && _residency.IsUsedElsewhere?.Invoke(Id) == true ? null
        : KeepAliveBy(AskedKeepAlive) ?? (SupersededAt is null ? null : SupersededKeepAlive);

    internal TimeSpan? AskedKeepAlive { get; set; }

    /// <summary>Somebody has asked to unload it, and no request has come since.</summary>
    internal bool IsStopped { get; set; }

    /// <summary>Why it has left. Its next load gets this cause.</summary>
    internal LoadCause NextCause { get; private set; }

    /// <summary>The number is one of <see cref="Residency.Loads"/>.</summary>
    internal (long Number, LoadCause Cause) LastLoad { get; private set; }

    /// <summary>A worker has it in memory, or was just told to load it.</summary>
    internal bool IsAtWorker { get; set; }

    /// <summary>Of its last connection, on which its worker tells of other routers.</summary>
    internal ExpertLoad? Load { get; set; }

    /// <summary>A timestamp. Its keep-alive counts from the last request of any router.</summary>
    internal long UnusedSince => AnswersOtherRouters ? _residency.Now : Math.Max(IdleSince, Load?.OthersAt ?? long.MinValue);

    /// <summary>Since memory was set aside for it.</summary>
    private bool WasReady { get; set; }

    /// <summary>Of the requests that hold it.</summary>
    private long Tokens { get; set; }

    /// <summary>A cache does not shrink, and the worker tells its size only a moment later.</summary>
    private long PeakTokens { get; set; }

    /// <summary>A projector stays loaded as long as its model.</summary>
    private bool HadImages { get; set; }

    /// <param name="replaces">Memory that was counted for it in another way so far. It is freed in the same step, so that nobody gets it in between.</param>
    public Decision Report(ExpertStatus status, IEnumerable<IDisposable>? replaces = null)
    {
        lock (_residency.Gate)
        {
            _residency.Report(this, status, replaces ?? []);
            return Decision;
        }
    }

    /// <summary>True: its memory counts from now on, whatever is reported before the worker answers.</summary>
    /// <returns>False: it is no longer wanted, or it must wait until others have left. Then its <see cref="Obstacle"/> changes.</returns>
    public bool TryBeginLoad() => _residency.TryBeginLoad(this);

    public void Dispose() => _residency.Remove(this);

    /// <summary>As it is now, with one more request.</summary>
    internal Footprint With(Demand demand)
    {
        var planned = Footprint.Of(Facts!, new(Math.Max(PeakTokens, Tokens + demand.Tokens), HadImages || demand.HasImages));
        return planned with { Bytes = Math.Max(planned.Bytes, IsAtWorker ? Facts!.UsedBytes : 0) };
    }

    internal void Enter()
    {
        if (IsIn || !CanLoad)
            return;
        (OpenUntil, IdleSince, LacksMemory, Displaced) = (long.MaxValue, _residency.Now, false, null);
        Become(WantedState.Loaded);
    }

    /// <summary>
    /// Memory is granted on one machine, but the replica may get a worker on another before it is loaded. It also enters while further replicas are still making room.
    /// </summary>
    internal void CheckRoom()
    {
        LacksMemory = Account?.CanLoadNow(this) == false;
        _residency.OnChanged(this);
    }

    /// <param name="isVictim">A waiting request needs its memory.</param>
    internal void UpdateClosed(bool isVictim)
    {
        var isClosed = IsIn && (isVictim || OutdatedAt is not null);
        if (IsClosed == isClosed)
            return;
        IsClosed = isClosed;
        _residency.OnChanged(this);
    }

    internal void Leave(LoadCause cause = default)
    {
        if (IsIn && WasReady)
            NextCause = IsStopped ? default : cause;
        Become(IsAtWorker ? WantedState.Unloading : WantedState.Unloaded);
    }

    /// <summary>Leaves its room to the first of the others. With a keep-alive of 0 it would have left anyway.</summary>
    internal void LeaveFor(IEnumerable<Resident> needy)
    {
        var (other, expires) = (needy.OrderBy(r => r.IsReady).FirstOrDefault(r => r != this), KeepAlive == TimeSpan.Zero);
        if (other is { IsOnTrial: true } && !expires && !IsSpare)
            Displaced = new(AskedKeepAlive);
        Leave(expires ? new(LoadReason.Expired) : other is { IsOnTrial: false } ? new(LoadReason.Evicted, other.Expert) : default);
    }

    internal void Grant(Hold hold)
    {
        IsSpare = hold.Demand.SpareOnly && (IsSpare || !IsIn);
        Enter();
        (Holds, Tokens) = (Holds + 1, Tokens + hold.Demand.Tokens);
        if (CountsAsUse(hold))
            (LastTicket, AskedKeepAlive) = (Math.Max(LastTicket, hold.Ticket), hold.KeepAlive);
        PeakTokens = Math.Max(PeakTokens, Tokens);
        IsStopped = false;
        HadImages |= hold.Demand.HasImages;
    }

    internal void Release(Hold hold) =>
        (Holds, Tokens, IdleSince) = (Holds - 1, Tokens - hold.Demand.Tokens, CountsAsUse(hold) ? _residency.Now : IdleSince);

    /// <summary>Another replica of its expert got the request.</summary>
    internal void Renew(Hold hold) => (AskedKeepAlive, IdleSince, IsStopped) = (hold.KeepAlive, _residency.Now, false);

    internal TimeSpan? KeepAliveAfter(Hold hold) => KeepAliveBy(hold.KeepAlive);

    internal void Take(ExpertStatus status)
    {
        Turns.Take(status, _wanted);
        if (status is { Model: not null, State: not ExpertState.Unreachable })
            (Facts, IsBarred) = (status.Memory is null ? null : status, IsSurplus || status.IsParked);
        var isLoaded = status is { Model: not null, ReplicaState: ReplicaState.Loading or ReplicaState.Ready };
        LacksMemory &= !isLoaded;
        IsAtWorker = isLoaded || status.State == ExpertState.Draining;
        if (IsBarred && Facts is not null)
            Leave();
        // It was loaded before this router started or by its own machine, or it has come back while a request holds it.
        else if (_wanted == WantedState.Unloaded && (isLoaded || (status.State == ExpertState.Unloaded && IsHeld)))
            Enter();
        else if (Facts is null || status.State == ExpertState.Refused || (IsLeaving && !IsAtWorker) || (status.WasEvicted && !IsAtWorker && WasReady && !IsHeld))
            Become(WantedState.Unloaded);
        if (status.State == ExpertState.Ready && !IsReady)
        {
            (OpenUntil, IdleSince) = (_residency.LastTicket, _residency.Now);
            WasCrowded = !IsFurther && status.Model?.Offload is { Reason: not null } && (MayMeetOldCopy || _residency.IsCrowded(this));
            MayMeetOldCopy = false;
            (LastLoad, NextCause) = ((_residency.CountLoad(), NextCause), default);
        }
        IsReady = status.State == ExpertState.Ready;
        WasReady |= IsReady;
        var mustLeave = IsReady && (status.NeedsReload || (status.AwaitsUnload && IsIn));
        OutdatedAt = mustLeave && _residency.IsUsedElsewhere?.Invoke(Id) != true ? OutdatedAt ?? _residency.LastTicket : null;
        if (Holds == 0)
            PeakTokens = 0;
    }

    private bool CountsAsUse(Hold hold) => IsSpare || !hold.Demand.SpareOnly;

    private TimeSpan? KeepAliveBy(TimeSpan? asked) =>
        (asked ?? VotedKeepAlive ?? _keepAlive ?? Facts?.KeepAlive) is { Ticks: >= 0 } time ? time : null;

    private void Become(WantedState wanted)
    {
        if (_wanted == wanted)
            return;
        _wanted = wanted;
        IsSpare &= IsIn;
        if (wanted == WantedState.Unloaded)
            (PeakTokens, AskedKeepAlive, IsReady, WasReady, HadImages, IsStopped) = (0, null, false, false, false, false);
        _residency.OnChanged(this);
    }

    /// <param name="KeepAlive">Its <see cref="AskedKeepAlive"/> when it left.</param>
    internal readonly record struct Displacement(TimeSpan? KeepAlive);
}
