using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools.Replicas;

/// <summary>One row of the table: a replica of an expert, where it runs, what is wanted of it and what was observed. Immutable.</summary>
public sealed record Replica(ExpertSpec Spec)
{
    public ReplicaId Id => new(Spec.Id);

    /// <summary>The expert that it was made for. A joined machine's model may turn out to be a replica of another: see <see cref="ReplicaGroups"/>.</summary>
    public ExpertId Expert => Spec.ReplicaOf ?? Spec.Id;

    public ModelSource Source => Spec.Source;

    public bool IsJoined { get; } = Spec.Source.Kind == SourceKind.Machine;

    /// <inheritdoc cref="ModelSource.IsOnServer"/>
    public bool IsOnServer { get; } = Spec.Source.IsOnServer;

    /// <summary>It is no model, but another server. Each model that it lists has a row of its own.</summary>
    public bool IsServer => IsJoined ? Observed.Server is not null : !IsOnServer && Source.Kind == SourceKind.Server;

    /// <summary>The keys of the workers that compute it, or the name of its machine. Empty: whichever worker its <see cref="IReplicaHost"/> picks.</summary>
    public ImmutableArray<string> Hosts { get; init; } = Spec.Source.Machine is { } machine ? [machine] : [];

    /// <summary>The first of <see cref="Hosts"/>, which gets the orders.</summary>
    public string? Host => Hosts.IsEmpty ? null : Hosts[0];

    /// <summary>Set where it is on a worker of a fleet. It comes and goes with that worker, whose name is its <see cref="Host"/>.</summary>
    public FleetWorker? FleetWorker { get; internal init; }

    /// <summary>It is reached through a gateway's tunnel.</summary>
    public bool IsRelayed => IsJoined || FleetWorker is not null;

    /// <inheritdoc cref="ExpertStatus.IsParked"/>
    public bool IsParked => Observed.IsParked;

    /// <summary>What <see cref="Residency"/> has decided.</summary>
    public WantedState Wanted { get; internal init; }

    public Obstacle Obstacle { get; internal init; }

    /// <inheritdoc cref="Decision.IsClosed"/>
    internal bool IsClosed { get; init; }

    public ReplicaState State { get; internal init; }

    /// <summary>What its host has said since it became the host; null: nothing yet.</summary>
    public ExpertStatus? Report { get; internal init; }

    /// <summary>The last card that it had, also while it is away.</summary>
    public ModelCard? Card { get; internal init; }

    /// <summary>Set while it is connected.</summary>
    public ExpertPeer? Peer { get; internal init; }

    public IExpertConnection? Connection => (IExpertConnection?)Peer?.Channel;

    /// <summary>A copy that only audits read from. No list and no pool has it.</summary>
    public bool IsReference { get; internal init; }

    /// <summary>Its machine joined, and was not invited as one of the mesh's own.</summary>
    public bool IsUntrusted => IsJoined && !Standing.IsOwn;

    /// <inheritdoc cref="ExpertStatus.IsHost"/>
    public bool IsHost => Observed.HostsOnlyStages || IsServer;

    /// <summary>It is the mesh's own, and has not been ready since the start or since it was unloaded. An ensemble is not whole without it.</summary>
    public bool IsCold { get; internal init; }

    /// <summary>It will soon be ready. A download, or a machine that is away, may take any time and does not count.</summary>
    public bool IsLoading => Wanted != WantedState.Unloading && State switch
    {
        ReplicaState.Inspecting => !IsJoined,
        ReplicaState.Inspected => Wanted == WantedState.Loaded && !IsDisplaced,
        ReplicaState.Loading or ReplicaState.Connecting => true,
        ReplicaState.Away => !IsRelayed && !IsOnServer && !IsOverdue && (!WasReady || (IsCold && Wanted == WantedState.Loaded)),
        _ => false,
    };

    /// <summary>What clients are told. It has the state that the replica is on its way to: they need not know whether the host has been told yet.</summary>
    public ExpertStatus Status => (State, Wanted, Obstacle) switch
    {
        (not (ReplicaState.Inspected or ReplicaState.Away or ReplicaState.Refused), WantedState.Unloading, _) =>
            Observed with { State = ExpertState.Unloaded, Reason = null, Progress = 0, UsedBytes = 0, Speed = null },
        (ReplicaState.Connecting, _, _) => Observed with { State = ExpertState.Loading, Progress = 1 },
        (ReplicaState.Inspected, _, _) when IsDisplaced =>
            Observed with { State = ExpertState.Refused, Reason = "A stage of a split model holds its machine's memory. It comes back when that model is unloaded." },
        (ReplicaState.Inspected, WantedState.Loaded, Obstacle.NoMemory) =>
            Observed with { State = ExpertState.Loading, Progress = 0, Reason = "It waits for memory that other models are still using." },
        (ReplicaState.Inspected, WantedState.Loaded, _) => Observed with { State = ExpertState.Loading, Progress = 0 },
        (ReplicaState.Inspected, _, _) when IsRelieved => Observed with { Reason = "A vote has moved it to another machine." },
        (ReplicaState.Inspected, _, _) when IsParked => Observed with { Reason = "It runs on the workers of a fleet.", Worker = null, Memory = null },
        (ReplicaState.Inspected, _, Obstacle.NoWorker) =>
            Observed with { Reason = "It needs another worker: each replica of an expert runs on a different one.", Worker = null, Memory = null },
        (ReplicaState.Inspected, _, Obstacle.NoMemory) => Observed with { Reason = "It needs more free memory: a further replica never unloads another expert." },
        (ReplicaState.Inspected, _, _) when WholeCopy == WholeCopy.Available => Observed with { Reason = "It is not split while another replica holds it whole." },
        _ => Observed,
    };

    /// <summary>Its fleet's worker has not read the model yet, is stopping, or is gone. Requests do not count on it.</summary>
    internal bool IsUnsettled => FleetWorker is not null
        && (State is ReplicaState.Inspecting or ReplicaState.Downloading or ReplicaState.Away || Observed.State == ExpertState.Draining);

    /// <summary>The last report, or what the router has found out since: that it is unreachable, or cannot be used.</summary>
    internal ExpertStatus Observed { get; init; } = new() { Id = Spec.Id, State = ExpertState.Loading };

    /// <summary>The examples of its card. They stay the same object until they change.</summary>
    internal ExampleQuestions? Examples { get; init; }

    /// <summary>The hash of a worker's files. Null: it is not read yet. Empty: the worker did not answer.</summary>
    internal string? Digest { get; init; }

    /// <summary>A joined machine can leave it out of its card.</summary>
    internal bool HasTokenizer => Card is not null && (!IsJoined || IsOnServer || Card.TokenizerFile is not null);

    internal ExpertStanding Standing { get; init; } = new();

    /// <summary>The default ensemble waits for its header.</summary>
    internal bool IsAwaited { get; init; }

    internal Preload Preload { get; init; }

    /// <summary>What is being done for it. A row has one order at a time.</summary>
    internal Order Order { get; init; } = Order.None;

    /// <summary>The order that reads <see cref="Digest"/>, beside the others.</summary>
    internal Order Hashing { get; init; } = Order.None;

    /// <summary>Its host or <see cref="Wanted"/> has changed since the order began, so no pause follows.</summary>
    internal bool HasNews { get; init; }

    /// <summary>A call or the connection has failed, so the host may be gone.</summary>
    internal bool NeedsCheck { get; init; }

    /// <summary>Attempts in a row that led nowhere. Each makes the next pause longer.</summary>
    internal int Retries { get; init; }

    /// <summary>It is refused, and more own machines may change that.</summary>
    internal bool MayNeedMachines => this is { IsJoined: false, State: ReplicaState.Refused, Spec.Stages: not 1 }
        && (Observed.MissingBytes > 0 || Observed.IsTooLarge || Spec.Stages > 1);

    /// <summary>A timestamp, set from a change of an own machine until other workers are asked whether they reach it.</summary>
    internal long? MachineChangedAt { get; init; }

    internal WholeCopy WholeCopy { get; init; }

    /// <summary>It is on one of the <see cref="ModelTuning.Machines"/> of its expert.</summary>
    internal bool IsOnVotedMachine => Spec.Tuning?.Names(Source.Machine ?? Observed.Worker) == true;

    /// <summary>It is not needed, because a replica on a voted machine can answer.</summary>
    internal bool IsRelieved { get; init; }

    /// <summary>Its worker has not heard of the last vote. A joined machine asks by itself.</summary>
    internal bool IsMistuned => !IsJoined && Report is { TakesTuning: true } report && report.Tuning != Spec.Tuning;

    /// <summary>A machine tells its budget without what its stages hold. A request would wait for that memory in vain.</summary>
    private bool IsDisplaced => IsJoined && Standing.IsOwn && Observed.Model?.MemoryBytes > Observed.Memory?.BudgetBytes;

    internal bool WasReady { get; init; }

    /// <summary>It has been away for too long to count as loading.</summary>
    internal bool IsOverdue { get; init; }

    /// <summary>Timestamps of the last report and of the last connection.</summary>
    internal long HeardAt { get; init; }

    /// <inheritdoc cref="HeardAt"/>
    internal long ConnectedAt { get; init; }

    /// <summary>A timestamp, set while it is <see cref="ReplicaState.Away"/>.</summary>
    internal long? AwaySince { get; init; }

    internal WorkerHistory History { get; init; } = new();

    /// <summary>A second copy that the table brings up on a better worker.</summary>
    internal Move? Move { get; init; }

    /// <summary>Set while its actor is on another worker than its connection.</summary>
    internal Handover? Handover { get; init; }

    /// <summary>Memory of a copy that the row has taken over from a move, or from the row that it replaced. It counts until the host has reported what it holds.</summary>
    internal ImmutableArray<IDisposable> Inherited { get; init; } = [];

    internal Replica Inherit(IDisposable? memory) => memory is null ? this : this with { Inherited = Inherited.Add(memory) };

    internal Replica Give(OrderKind order) => this with { Order = new(order) };

    /// <summary>The second copy of a move, as its host sees it.</summary>
    internal Replica On(Move move) => On(move.Worker) with { Report = move.Report };

    /// <summary>The same replica on that worker; null: on any.</summary>
    internal Replica On(string? worker) => this with { Hosts = worker is null ? [] : [worker] };
}

/// <summary>Whether a split replica gives way to a trusted one that holds the model whole.</summary>
internal enum WholeCopy
{
    None,

    /// <summary>A machine may have the same files. No chain is built until that is known, but one that runs goes on answering.</summary>
    Undecided,

    Available,
}

/// <summary>Whether a replica is loaded before anybody asks for it.</summary>
internal enum Preload
{
    /// <summary>If the default ensemble needs it, and memory is free.</summary>
    IfNeeded,

    /// <summary>People have just registered it, so others make room.</summary>
    Requested,

    Done,
}

/// <param name="Worker">Where it goes; null: any.</param>
internal sealed record Move(string? Worker)
{
    /// <summary>What that worker has said last, and when.</summary>
    public ExpertStatus? Report { get; init; }

    public long HeardAt { get; init; }

    /// <summary>Set aside for the second copy. Null: it is not being loaded yet.</summary>
    public IDisposable? Memory { get; init; }

    /// <summary>A request waits for <see cref="Memory"/>.</summary>
    public bool IsRecalled { get; init; }
}

/// <param name="Since">A timestamp.</param>
/// <param name="Worker">The name of the worker that the actor is on.</param>
/// <param name="Memory">Set aside for the copy there.</param>
internal sealed record Handover(long Since, string? Worker, IDisposable? Memory = null);
