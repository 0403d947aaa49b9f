using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;
using Mesh.Pools.Retries;
using Microsoft.Extensions.Logging;

namespace Mesh.Pools.Table;

/// <summary>The life of a replica: from a row and an event to the next row, with its next order. It keeps nothing itself and waits for nothing.</summary>
internal sealed class Lifecycle(OrderRunner orders, HostChoice hosts, Moves moves, Residency residency, Rows rows, ReplicaOptions options, TimeProvider time, ILogger log)
{
    /// <summary>The loss of a connection that lasted this long is followed up at once.</summary>
    private static readonly TimeSpan MinSoundConnection = TimeSpan.FromMilliseconds(250);

    /// <summary>Workers and sidecars start beside the router, and a load can outlast a call. For so long a replica that is awaited counts as loading without an answer.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(20);

    /// <summary>What a worker gets to plan with a machine that has come, before other workers are asked.</summary>
    private static readonly TimeSpan PlanningTime = TimeSpan.FromSeconds(2);

    /// <summary>A refusal may pass, but nothing is gained by trying often.</summary>
    private TimeSpan LongPause => options.MaxRetryDelay * 5;

    public Replica On(Replica row, RowEvent happened) => happened switch
    {
        News => row.Order.IsWait ? Next(row with { HasNews = true }) : row with { HasNews = true },
        // While it connects to a new worker, the end of the old connection is no loss.
        ConnectionClosed closed when closed.Connection == row.Connection && row.Order.Kind != OrderKind.Connect =>
            row.Order.IsWait ? BackOff(Lose(row, closed.Reason)) : Lose(row, closed.Reason),
        MoveRecalled => moves.Recall(row),
        DigestRead read when read.Order == row.Hashing && (read.Digest.Length > 0 || row.Digest is null) => row with { Digest = read.Digest },
        OrderEnded ended when ended.Order == row.Order => row.Order.Target is null ? OnEnded(row, ended) : OnMoveStep(row, ended),
        _ => row,
    };

    /// <summary>An own machine has come, gone or changed. A row without a card may still turn out to need it.</summary>
    public Replica OnMachineChanged(Replica row) =>
        row.MayNeedMachines || row.Card is { IsSplit: true } ? On(row with { MachineChangedAt = time.GetTimestamp() }, new News(row.Id))
        : row.Card is null ? row with { MachineChangedAt = time.GetTimestamp() } : row;

    /// <summary>Gives the order that brings the row closer to its wanted state.</summary>
    public Replica Next(Replica row)
    {
        var isSuspended = orders.HostOf(row).IsSuspended;
        row = row with
        {
            HasNews = false,
            Retries = row is { HasNews: true, IsRelayed: true, State: not ReplicaState.Away } ? 0 : row.Retries,
            IsCold = row.IsCold || row is { Wanted: WantedState.Unloading, IsJoined: false },
        };
        if (row.Connection is { } connection)
            return row.Wanted != WantedState.Unloading ? row.Give(row.IsMistuned ? OrderKind.Inspect : OrderKind.Describe)
                : Disconnect(row) with { State = ReplicaState.Draining, Order = new(OrderKind.Disconnect) { Connection = connection } };
        if (row.NeedsCheck && !isSuspended)
            return row.Give(OrderKind.Check) with { NeedsCheck = false };
        // It may have rested for long, and its worker may be gone.
        if (row.State == ReplicaState.Inspected)
            row = row with { HeardAt = time.GetTimestamp() };
        row = isSuspended ? row : hosts.Choose(row);
        return row.Give(row switch
        {
            { IsMistuned: true } => OrderKind.Inspect,
            // The worker plans again by itself when machines come.
            { Report.MissingBytes: > 0 } => OrderKind.Describe,
            // A host that knows nothing has lost its state. A model that has run before may have been refused for a passing reason, such as a disk that was away.
            { Report: null or { State: ExpertState.Unknown or ExpertState.Unreachable } } or { Report.State: ExpertState.Refused, WasReady: true } => OrderKind.Inspect,
            { Wanted: WantedState.Unloading } => residency.MayUnload(row.Id) ? OrderKind.Unload : OrderKind.Describe,
            { State: ReplicaState.Inspected, WholeCopy: not WholeCopy.Undecided } when !isSuspended && residency.Of(row.Id).TryBeginLoad() => OrderKind.Load,
            _ => OrderKind.Describe,
        });
    }

    private Replica OnEnded(Replica row, OrderEnded ended) => ended switch
    {
        Reported reported => row.Connection is null ? OnReport(row, reported.Report) : OnReportWhileConnected(row, reported.Report),
        Connected connected => OnConnected(row, connected.Connection),
        Rejected rejected => OnRejected(row, rejected.Reason),
        Failed failed => OnFailed(row, failed.Reason),
        { Order.Kind: OrderKind.Check } => Next(hosts.CountFailure(row)),
        // A file stays what it is, but a machine may come back with another one.
        { Order.Kind: OrderKind.Reject } => row.IsJoined ? Wait(row, LongPause) : row with { Order = Order.None },
        _ => Next(row),
    };

    private Replica OnReport(Replica row, ExpertStatus report)
    {
        var before = row;
        row = hosts.OnReport(row with { Report = report, HeardAt = time.GetTimestamp(), IsOverdue = false });
        // A worker's refusal is not shown while another worker is still to be asked.
        if (row.Host != before.Host)
            return row.Give(OrderKind.Inspect);
        row = Observe(row, report);
        if (row.State == ReplicaState.Refused && before.Report?.State != ExpertState.Refused && !row.IsReference && !report.IsHost)
            log.LogRefused(row.Id, report.Reason);
        if (report is { IsAway: true, Rest: null } && !before.Observed.IsAway && row is { Card: not null, Spec.ListedBy: null, FleetWorker: null })
            log.LogAway(row.Id);
        return (row.State, row.Wanted) switch
        {
            // A runner does not unload what is answering, so the order is given again.
            (ReplicaState.Connecting or ReplicaState.Draining, WantedState.Unloading) =>
                Follow(row with { Retries = row.Retries + 1 }, Backoff.Pause(row.Retries + 1, options.MaxRetryDelay, options.Random)),
            (ReplicaState.Connecting, _) => report.Model is null ? BackOff(Lose(row, "It reported ready without a model.")) : row.Give(OrderKind.Connect),
            _ when report.State == ExpertState.Loading => Follow(row, ReviewPause(row)),
            (ReplicaState.Inspected, WantedState.Loaded) when row.Obstacle == Obstacle.NoMemory => Follow(row, ReviewPause(row)),
            (ReplicaState.Inspected, not WantedState.Loaded) => Follow(row with { IsCold = !row.IsJoined, Retries = 0 }, ReviewPause(row), sleeps: true),
            (ReplicaState.Inspected, _) when before.Report?.State != ExpertState.Unloaded => Next(row),
            (ReplicaState.Refused, _) when row is { MayNeedMachines: true, MachineChangedAt: { } changed } => AwaitPlan(row, changed),
            (ReplicaState.Refused, _) => Follow(row, row.WasReady && report.MissingBytes == 0 ? LongPause : ReviewPause(row), sleeps: true),
            (ReplicaState.Away, _) when report.IsAway => Wait(row with { Retries = 0 }, Timeout.InfiniteTimeSpan),
            _ => BackOff(row),
        };
    }

    private Replica AwaitPlan(Replica row, long since) => PlanningTime - time.GetElapsedTime(since) is { TotalMilliseconds: >= 1 } left
        ? Follow(row, left)
        : Next(row with { MachineChangedAt = null, History = row.History.Search(row.Host) });

    private Replica OnReportWhileConnected(Replica row, ExpertStatus report)
    {
        row = row with { Report = report };
        if (report.State == ExpertState.Unknown && row.Order.Kind == OrderKind.Describe)
            return row.Give(OrderKind.Inspect);
        if (report.State != ExpertState.Unreachable && report.StreamUrl != row.Observed.StreamUrl)
            return moves.HandOver(row, report) is { } kept ? WatchUnlessOrdered(kept, row.Order) : BackOff(Lose(row, $"It is on {report.Worker} now."));
        row.Handover?.Memory?.Dispose();
        row = row with { Handover = null };
        if (report.State == ExpertState.Ready && row.Connection!.Serves(row.Observed.Model, report.Model))
            return WatchUnlessOrdered(moves.Improve(Observe(row, report)), row.Order);
        // A new chain has another context. The old connection serves until one with the new card is there.
        if (report is { State: ExpertState.Ready, Model: { IsSplit: true } card } && card.Weights == row.Observed.Model?.Weights)
            return row.Give(OrderKind.Connect);
        // A worker that stops answers the sessions that it has, and then closes the stream itself.
        return report.State == ExpertState.Draining && row.Connection!.OutlivesSidecar
            ? Watch(Observe(row, report))
            : BackOff(Lose(row, report.Reason ?? $"Its actor reports the state {report.State}."));
    }

    private Replica OnMoveStep(Replica row, OrderEnded ended)
    {
        if (row.Connection is null)
            return Next(row);
        var next = moves.OnStep(row, ended);
        return next.Host != row.Host ? OnReportWhileConnected(next, next.Report!) : WatchUnlessOrdered(next, row.Order);
    }

    private Replica OnConnected(Replica row, IExpertConnection connection)
    {
        var report = row.Report!;
        if (row.Connection is { } old)
        {
            log.LogMoved(row.Id, row.Observed.Worker, report.Worker);
            // The old worker keeps its copy until the stream has ended.
            orders.Close(old, finishes: true, old.OutlivesSidecar ? residency.KeepMemoryOf(residency.Of(row.Id)) : null);
        }
        if (!row.IsReference)
            log.LogReady(row.Id, report.Worker ?? "its server");
        orders.Follow(row.Id, connection);
        residency.Of(row.Id).Load = connection.Load;
        // With the speed of now: what it was at load says little of how long to wait.
        var card = report.Speed is { } speed ? report.Model! with { TokensPerSecond = speed.TokensPerSecond, PromptTokensPerSecond = speed.PromptTokensPerSecond } : report.Model!;
        row = hosts.OnConnected(row).Inherit(row.Handover?.Memory) with
        {
            Handover = null,
            Peer = new(card, connection) { Id = row.Id.Name, Standing = row.Standing, Load = connection.Load ?? new(), Host = row.Source.Machine ?? report.Worker },
            ConnectedAt = time.GetTimestamp(),
            WasReady = true,
            IsCold = false,
            NeedsCheck = false,
        };
        return Watch(Observe(row, report));
    }

    private Replica OnRejected(Replica row, string reason)
    {
        log.LogRefused(row.Id, reason);
        return Observe(row, row.Report! with { State = ExpertState.Refused, Reason = reason, StreamUrl = null }).Give(OrderKind.Reject);
    }

    private Replica OnFailed(Replica row, string reason)
    {
        if (row is not { Connection.OutlivesSidecar: true, Order.Kind: not OrderKind.Connect })
            return BackOff(Lose(row, reason));
        // A stream that works is better evidence than a sidecar that does not.
        log.LogUnwatched(row.Id, reason);
        return Wait(row, options.WatchInterval);
    }

    /// <summary>The replica is away, with or without a connection so far. Its order stays.</summary>
    private Replica Lose(Replica row, string reason)
    {
        // While everything is still coming up, or the mesh is halted, nothing is lost; /mesh/experts has the reason. Machines come and go as they like.
        if (!row.WasReady || !HostChoice.IsMovable(row) || orders.HostOf(row).IsSuspended)
            log.LogWaiting(row.Id, reason);
        else if (row.State != ReplicaState.Away)
            log.LogLost(row.Id, reason);
        row = Observe(row, row.Observed with { State = ExpertState.Unreachable, Reason = reason, StreamUrl = null, MissingBytes = 0, Rest = row.Report?.Rest }) with
        {
            NeedsCheck = true,
            IsOverdue = time.GetElapsedTime(row.HeardAt) >= MaxSilence,
        };
        if (row.Connection is not { } connection)
            return row;
        orders.Close(connection, finishes: false);
        residency.Of(row.Id).Load = null;
        return Disconnect(row);
    }

    /// <summary>The copy of a handover may be loading, so its memory counts until the next report.</summary>
    private Replica Disconnect(Replica row) =>
        row.Inherit(row.Handover?.Memory) with { Peer = null, Handover = null, Retries = time.GetElapsedTime(row.ConnectedAt) > MinSoundConnection ? 0 : row.Retries };

    /// <summary>Sets the observed state. The accounts of memory hear of it first, since that may change the wanted state.</summary>
    private Replica Observe(Replica row, ExpertStatus status)
    {
        var (resident, card, state) = (residency.Of(row.Id), status.Server is null ? status.Model ?? row.Card : null, status.ReplicaState);
        // A worker frees an earlier model before it reads the next header.
        var inherited = state == ReplicaState.Inspecting ? row.Inherited : [];
        var decision = resident.Report(status, replaces: row.Inherited.Except(inherited));
        if (row.Observed.IsHost && status is { Model: null, IsHost: false, State: not ExpertState.Refused })
            status = status with { HostsOnlyStages = row.Observed.HostsOnlyStages, Server = row.Observed.Server };
        if (status.Chain is { } chain)
            row.Peer?.Chain = chain;
        return row with
        {
            State = state == ReplicaState.Ready && row.Peer is null ? ReplicaState.Connecting : state,
            AwaySince = state == ReplicaState.Away ? row.AwaySince ?? time.GetTimestamp() : null,
            Wanted = decision.Wanted,
            Obstacle = decision.Obstacle,
            IsClosed = decision.IsClosed,
            // A machine that is away still has its hardware.
            Observed = row.IsJoined && status.Computer is null ? status with { Computer = row.Observed.Computer } : status,
            Card = card,
            Examples = Equals(row.Examples, card?.Examples) ? row.Examples : card?.Examples,
            Inherited = inherited,
            // A chain is loaded again when its machines are back.
            Preload = status.MissingBytes > 0 && row is { Preload: Preload.Done, Card.IsSplit: true } ? Preload.IfNeeded : row.Preload,
        };
    }

    /// <summary>A row that has got a new order in the place of <paramref name="ended"/> keeps it.</summary>
    private Replica WatchUnlessOrdered(Replica row, Order ended) => row.Order == ended ? Watch(row) : row;

    /// <summary>The wait of a connected row. A move or a handover may wait for memory or for an answer's end, of which no host tells.</summary>
    private Replica Watch(Replica row) => row.Wanted == WantedState.Unloading ? Next(row)
        : row is { Move: null, Handover: null } ? Follow(row, ReviewPause(row), sleeps: true) : Follow(row, options.WatchInterval);

    /// <summary>The best worker depends on the other rows and on the time, so that choice is made anew now and then. This needs no call.</summary>
    private TimeSpan ReviewPause(Replica row) => HostChoice.IsMovable(row) && (row.Host is not null || orders.HostOf(row).Workers.Count > 1)
        ? options.WatchInterval + new IdlePace(rows.Listed.Count).Rest(options.WatchInterval, hasStream: true, options.Random)
        : Timeout.InfiniteTimeSpan;

    private Replica BackOff(Replica row) => Wait(row with { Retries = row.Retries + 1 }, Backoff.Pause(row.Retries, options.MaxRetryDelay, options.Random));

    private Replica Wait(Replica row, TimeSpan pause) =>
        row.HasNews || pause == TimeSpan.Zero ? Next(row) : row with { Order = new(OrderKind.Wait) { Pause = pause } };

    private Replica Follow(Replica row, TimeSpan atMost, bool sleeps = false) =>
        row.HasNews || row is { IsMistuned: true, Order.Kind: not OrderKind.Inspect } ? Next(row)
        : row with { Order = new(OrderKind.Follow) { Pause = atMost, Sleeps = sleeps } };
}
