using System.Threading.Channels;
using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;
using Microsoft.Extensions.Logging;

namespace Mesh.Pools.Table;

/// <summary>
/// Which replicas exist, where, and in what state. One loop takes the events, has <see cref="Lifecycle"/> make the next rows, publishes them as one snapshot, and has
/// <see cref="OrderRunner"/> carry out their orders. Everybody else reads <see cref="Now"/>. Safe for concurrent use.
/// </summary>
public sealed class ReplicaTable
{
    /// <summary>Sorting looks at every row. In a larger table, events are gathered for <see cref="PausePerRow"/> each after it, or a thousand joins would cost a million.</summary>
    private const int MaxRowsWithoutPause = 64;

    private static readonly TimeSpan PausePerRow = TimeSpan.FromMicroseconds(50);

    /// <summary>Bounded by the rows: each has one order, and its host reports changes in batches.</summary>
    private readonly Channel<TableEvent> _events = Channel.CreateUnbounded<TableEvent>();
    private readonly Rows _rows = new();
    private readonly IReadOnlyList<IReplicaHost> _hosts;
    private readonly Residency _residency;
    private readonly ReplicaOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly OrderRunner _orders;
    private readonly Lifecycle _lifecycle;
    private readonly Membership _membership;
    private readonly Tuner _tuner;
    private volatile ReplicaSnapshot _now;
    private volatile Task _turn = Task.CompletedTask;

    /// <param name="standings">Null where nobody is audited.</param>
    public ReplicaTable(
        IEnumerable<IReplicaHost> hosts, Residency residency, ReplicaOptions options, TimeProvider time, ILogger<ReplicaTable> log, IReplicaStandings? standings = null)
    {
        (_hosts, _residency, _options, _time, _log) = ([.. hosts], residency, options, time, log);
        _now = new([], _rows.Index, _rows.Wanted, new(), new(() => Now));
        _orders = new(_hosts, () => Now, _events.Writer.TryWrite, standings, options, time, log);
        var choice = new HostChoice(_orders, residency, _rows, time);
        _lifecycle = new(_orders, choice, new(_orders, choice, residency, options, time), residency, _rows, options, time, log);
        _membership = new(_rows, choice, residency, standings, options, time);
        _tuner = new(_rows, residency, _orders);
        residency.Decided += () => _orders.Post(new Decided());
        foreach (var host in _hosts)
            host.Changed += machine => _orders.Post(new HostChanged(machine));
    }

    public ReplicaSnapshot Now => _now;

    /// <summary>Completes when <see cref="Now"/> shows all that <see cref="Residency"/> has decided so far. As a rule it is complete.</summary>
    public Task Settled => _residency.HasDecisions ? ChangeAsync(() => { }) : _turn;

    /// <summary>The mesh's own workers, also those without a replica.</summary>
    public IReadOnlyList<WorkerProfile> Workers => [.. _hosts.SelectMany(host => host.Workers)];

    public static bool IsReferenceName(ExpertId name) => name.Value.StartsWith(Membership.ReferencePrefix, StringComparison.Ordinal);

    /// <summary>Makes the rows the wanted ones. It ends when the hosts have been told of those that left, or have not answered. For one caller at a time.</summary>
    public async Task SetAsync(WantedReplicas wanted)
    {
        List<Departure> departures = [];
        await ChangeAsync(() => departures = _membership.Set(wanted));
        // A new row begins only now, so that its first order cannot overtake the last one for its name.
        await Task.WhenAll(departures.Select(EndAsync));
        if (wanted is { IsComplete: true, IsDeferred: false })
            await ChangeAsync(() => Change(_rows.Listed.Where(row => row is { Order.Kind: OrderKind.None, Report: null }), _lifecycle.Next));
    }

    /// <summary>Has the replica loaded as soon as its header is read, even if others have to make room.</summary>
    public Task LoadNextAsync(ReplicaId id) => ChangeAsync(() =>
    {
        if (_rows.Find(id) is not { } row)
            return;
        Put(row with { Preload = Preload.Requested });
        _rows.NeedsSorting = true;
    });

    /// <summary>Adds a row for one more copy of a worker's model, which only audits read from. It is inspected, and then waits for <see cref="Residency.Preload"/>.</summary>
    /// <param name="avoided">The names of the workers that it may not be on.</param>
    /// <returns>Null: there is no other worker.</returns>
    public async Task<ReplicaId?> AddReferenceAsync(ExpertSpec spec, IReadOnlyCollection<string> avoided)
    {
        Replica? row = null;
        await ChangeAsync(() => Change((row = _membership.AddReference(spec, avoided)) is null ? [] : [row], _lifecycle.Next));
        return row?.Id;
    }

    public async Task RemoveReferenceAsync(ReplicaId id)
    {
        Departure? departure = null;
        await ChangeAsync(() => departure = _membership.RemoveReference(id));
        await (departure is null ? Task.CompletedTask : EndAsync(departure));
    }

    /// <summary>The loop. When it is cancelled, it ends all orders and connections. The hosts keep what they have loaded.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The events that are there by then are still handled: they may bring connections, and callers wait for their commands.
        using var stop = cancellationToken.Register(() => _events.Writer.TryComplete());
        while (await _events.Reader.WaitToReadAsync(CancellationToken.None))
        {
            // The last turn may have fetched these decisions already. A needless snapshot would wake all who wait.
            if (_events.Reader.TryPeek(out var next) && next is Decided && !_residency.HasDecisions && _events.Reader.TryRead(out _))
                continue;
            var before = Now;
            Turn();
            if (Now.Groups != before.Groups && _rows.All.Count > MaxRowsWithoutPause)
                await Task.Delay(PausePerRow * _rows.All.Count, _time, CancellationToken.None);
        }
        await Task.WhenAll(_rows.All.Select(row => _orders.EndAsync(row, retires: false)).Append(_orders.StopAsync()));
    }

    /// <summary>Handles the events that are there. Those that come meanwhile wait for the next turn, so a snapshot is never far away.</summary>
    private void Turn()
    {
        var commands = new List<Command>();
        var published = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _turn = published.Task;
        FollowWanted();
        for (var count = _events.Reader.Count; count > 0 && _events.Reader.TryRead(out var happened); count--)
        {
            Handle(happened, commands);
            FollowWanted();
        }
        var (groups, families) = _rows.NeedsSorting || Now.Families.IsWaiting ? Sort() : (Now.Groups, Now.Families);
        FollowWanted();
        Publish(groups, families);
        published.SetResult();
        _orders.Flush();
        commands.ForEach(command => command.Done.SetResult());
    }

    private void Handle(TableEvent happened, List<Command> commands)
    {
        switch (happened)
        {
            case Command command:
                commands.Add(command);
                command.Change();
                break;
            case HostChanged changed:
                Change(_rows.On(changed.Machine), row => _lifecycle.On(row with { History = row.History with { IsChoiceCurrent = false } }, new News(row.Id)));
                // A gateway may report a new machine before it has rows.
                if (changed.Machine is not null && FleetWorker.Parse(changed.Machine) is null && !_rows.On(changed.Machine).Any(row => row.IsUntrusted))
                    Change(_rows.Own, _lifecycle.OnMachineChanged);
                break;
            case Connected late when _rows.Find(late.Id)?.Order != late.Order:
                _orders.Close(late.Connection, finishes: false);
                break;
            case RowEvent one when _rows.Find(one.Id) is { } row:
                Change([row], row => _lifecycle.On(row, one));
                break;
        }
    }

    /// <summary>A fault with one row must not end the loop of all.</summary>
    private void Change(IEnumerable<Replica> rows, Func<Replica, Replica> next)
    {
        foreach (var row in rows)
        {
            try
            {
                Put(next(row));
            }
            catch (Exception fault)
            {
                _log.LogFailed(row.Id, fault);
                Put(row with { Order = new(OrderKind.Wait) { Pause = _options.MaxRetryDelay } });
            }
            FollowWanted();
        }
    }

    private void Put(Replica row) => _orders.OnChanged(_rows.Put(row), row);

    /// <summary>Makes the groups and families, and does what follows from them.</summary>
    private (ReplicaGroups, ExpertFamilies) Sort()
    {
        var groups = new ReplicaGroups(_rows.Listed, _options.UntrustedReplicas, Now.Groups, _rows.Wanted.OnTrial, _rows.Wanted.Known);
        var families = new ExpertFamilies(_rows.Listed, _rows.Wanted, groups, Now.Families, _options.TokenizerGrace, _time);
        // A replica that moves to another file of its model keeps its digest meanwhile.
        Change(groups.Compared.Select(id => _rows.Find(id)!).Where(row => row.Hashing == Order.None || row.Hashing.File != row.Card!.Weights?.Id),
            row => row with { Hashing = new(OrderKind.Digest) { File = row.Card!.Weights?.Id } });
        Change(_rows.Listed.Where(row => row.Spec.Tuning != _tuner.TuningOf(row, groups)), row => _tuner.Tune(row, _tuner.TuningOf(row, groups)));
        var relieved = _tuner.FindRelieved(groups);
        Change(_rows.Listed.Where(row => row.IsRelieved != relieved.Contains(row.Id.Name)), row => _tuner.Relieve(row, !row.IsRelieved));
        Change(_rows.Own.Where(row => row.WholeCopy != WholeCopyOf(row, groups)), row => GiveWay(row, WholeCopyOf(row, groups)));
        Change(families.Unlisted.Except(Now.Families.Unlisted).Select(name => _rows.Find(new(name))).OfType<Replica>(), row =>
        {
            _residency.Unload([row.Id.Name]);
            return row with { Preload = Preload.IfNeeded };
        });
        // Any header may be the leader's. That one goes first and the others in order, so the same are loaded at every start where not all fit.
        var isRead = !_rows.Own.Any(row => row is { IsAwaited: true, Card: null, IsLoading: true, Source.Kind: not SourceKind.Server });
        Change(_rows.Listed.Where(row => isRead && IsPreloaded(row, groups, families)).OrderBy(row => row.Expert != families.Lineup.Leader?.Id), row =>
        {
            _residency.Preload(row.Id.Name, evicts: row.Preload == Preload.Requested);
            return row with { Preload = Preload.Done };
        });
        _rows.NeedsSorting = false;
        return (groups, families);
    }

    private WholeCopy WholeCopyOf(Replica row, ReplicaGroups groups) =>
        row is not { Card.IsSplit: true, Spec.Stages: not > 1, IsOnVotedMachine: false } ? WholeCopy.None
        // A chain that is being unloaded cannot be ordered back yet.
        : row is { WholeCopy: WholeCopy.Available, Wanted: WantedState.Unloading } ? WholeCopy.Available
        : groups.ReplicasOf(row.Expert).Except(_rows.Wanted.Offline).Select(name => _rows.Find(new(name))!)
            .Where(other => other is { Card.IsSplit: false, IsUntrusted: false, Obstacle: not Obstacle.NoWorker, State: not (ReplicaState.Away or ReplicaState.Refused) })
            .Select(other => groups.IsUndecided(other.Id.Name) ? WholeCopy.Undecided : WholeCopy.Available).DefaultIfEmpty().Max();

    private Replica GiveWay(Replica row, WholeCopy whole)
    {
        _residency.Supersede(row.Id, whole == WholeCopy.Available || row.IsRelieved);
        // Answers that have lost the whole replica wait for a load that is under way.
        if (row is { WholeCopy: WholeCopy.Available, State: ReplicaState.Inspected })
            _residency.Preload(row.Id.Name, evicts: false);
        _orders.Post(new News(row.Id));
        return row with { WholeCopy = whole };
    }

    /// <summary>The default ensemble, what it embeds with, and what people have just asked for.</summary>
    private bool IsPreloaded(Replica row, ReplicaGroups groups, ExpertFamilies families) => row is { Card: { } card, Preload: not Preload.Done }
        && (_options.Preloads || row.Preload == Preload.Requested) && !_rows.Wanted.OnTrial.Contains(row.Expert)
        // A fleet's worker is started for requests, whose models must not wait for others.
        && (row.FleetWorker is null || (card.EmbeddingsOnly && families.Of(row.Id.Name) == families.All[0]))
        && (row.Spec.Tuning?.Machines is null || row.IsOnVotedMachine)
        && !(card.IsSplit && row.Observed.Model is null) && !families.Unlisted.Contains(row.Id.Name)
        && (row.Preload == Preload.Requested
            || (families.Of(row.Id.Name) == families.All[0] && (card.EmbeddingsOnly || families.Lineup.IsMember(groups.ExpertOf(row.Id.Name))))
            || (!row.IsJoined && (card.EmbeddingsOnly || _rows.Wanted.Admitted.Contains(row.Spec))));

    private void Publish(ReplicaGroups groups, ExpertFamilies families)
    {
        (var before, _now) = (_now, new([.. _rows.All], _rows.Index, _rows.Wanted, groups, families));
        before.OnReplaced();
    }

    /// <summary>Writes the decisions of <see cref="Residency"/> into the rows.</summary>
    private void FollowWanted()
    {
        foreach (var (replica, wanted, obstacle, isClosed) in _residency.TakeDecisions())
            if (_rows.Find(replica) is { } row && (row.Wanted, row.Obstacle, row.IsClosed) != (wanted, obstacle, isClosed))
            {
                _rows.Put(row with { Wanted = wanted, Obstacle = obstacle, IsClosed = isClosed });
                _orders.Post(new News(row.Id));
            }
    }

    /// <summary>After the loop has ended, it changes nothing.</summary>
    private Task ChangeAsync(Action change) => new Command(change) is var command && _orders.Post(command) ? command.Done.Task : Task.CompletedTask;

    private async Task EndAsync(Departure departure)
    {
        // No host knows of a row that has never had an order.
        var hasBegun = departure.Row is { Order.Kind: not OrderKind.None } or { Report: not null } or { Inherited.IsEmpty: false };
        await _orders.EndAsync(departure.Row, departure.Retires && hasBegun);
        foreach (var memory in departure.Retires ? departure.Row.Inherited : [])
            memory.Dispose();
    }
}
