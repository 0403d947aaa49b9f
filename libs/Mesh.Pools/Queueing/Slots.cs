using System.Collections.Immutable;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Queueing;

/// <summary>
/// A pool's slots, whose number follows its ready replicas. They are given out in the order of a <see cref="FairLine"/>, and taken back by the
/// <see cref="PauseRule"/>. Safe for concurrent use.
/// </summary>
/// <param name="replicas">Null: the limits are fixed.</param>
internal sealed class Slots(QueueLimits limits, IExpertPool? replicas, TimeProvider time) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly FairLine _line = new();
    private readonly List<Ticket> _holders = [];
    private readonly CancellationTokenSource _stop = new();
    private volatile Known _known = new(default, limits);
    private volatile int _running, _waiting;
    private int _pausing, _ofLines;
    private long _number;
    private bool _isWatching;

    /// <inheritdoc cref="GenerationQueue.Changed"/>
    public event Action? Changed;

    /// <summary>As of now. They are worked out once for each list of replicas.</summary>
    public QueueLimits Limits
    {
        get
        {
            if (replicas is null)
                return limits;
            var (known, peers) = (_known, replicas.Peers);
            return known.Peers == peers ? known.Limits : (_known = new(peers, limits.For(PeerIndex.Of(peers)))).Limits;
        }
    }

    /// <summary>More than the limit for a while after that has shrunk.</summary>
    public int Running => _running;

    /// <summary>Paused answers count too.</summary>
    public int Waiting => _waiting;

    /// <summary>Asks for the slots of a new ticket, or of one that has left. <see cref="End"/> must follow, however the wait ends.</summary>
    /// <returns>False: the queue is full. That never happens to a ticket that has begun.</returns>
    public Task<bool> TakeAsync(Ticket ticket)
    {
        lock (_gate)
        {
            var isNew = ticket.Share is null;
            if (isNew)
                _line.Open(ticket);
            _line.Lift(ticket.Share!);
            ticket.Order = ((isNew ? ticket.Arrival.At : null) ?? time.GetTimestamp(), ++_number);
            var turn = Enqueue(ticket);
            if (isNew && ticket.State == TicketState.Waiting)
                Bound(ticket);
            return turn;
        }
    }

    /// <summary>Counts tokens as served, if anybody waits: idle room makes no debt. A negative number takes back some of the prompt's.</summary>
    public void Charge(Ticket ticket, int tokens)
    {
        lock (_gate)
        {
            ticket.Slice += Math.Max(tokens, 0);
            if (ticket.Share is not { } share)
                return;
            var settled = tokens < 0 ? Math.Min(-tokens, ticket.Unsettled) : ticket.Unsettled;
            share.Served += tokens < 0 ? -settled : _waiting > 0 ? tokens : 0;
            Settle(ticket, settled);
        }
    }

    /// <summary>Asked between two steps. The first request that the rule allows is the one that pauses, so nobody waits for a slow step.</summary>
    /// <returns>True: <see cref="PauseAsync"/> is to follow.</returns>
    public bool IsDue(Ticket ticket)
    {
        lock (_gate)
        {
            ticket.IsStepping = true;
            if (ticket.State != TicketState.Running || ticket.IsPausing)
                return ticket.State != TicketState.Away;
            var most = Limits.MaxConcurrent;
            if (_line.Next is not { } next || LinePlaces(ticket) > 0 || Math.Min(next.Count, most) <= most - _running + _ofLines + _pausing
                || !PauseRule.GivesWay(ticket, next, _holders))
                return false;
            _pausing += ticket.Places;
            return ticket.IsPausing = true;
        }
    }

    /// <summary>Completes when the ticket has its slots again. It keeps its position among its caller's requests.</summary>
    public Task PauseAsync(Ticket ticket)
    {
        lock (_gate)
        {
            if (!ticket.IsPausing)
                return ticket.WaitAsync();
            Vacate(ticket);
            return Enqueue(ticket);
        }
    }

    /// <summary>It neither runs nor waits until the next <see cref="TakeAsync"/>.</summary>
    public void Leave(Ticket ticket)
    {
        lock (_gate)
        {
            Vacate(ticket);
            Admit();
        }
    }

    public void End(Ticket ticket)
    {
        lock (_gate)
        {
            Vacate(ticket);
            if (ticket.Share is not null)
                _line.Close(ticket);
            Admit();
        }
    }

    public void Dispose() => _stop.Cancel();

    private Task<bool> Enqueue(Ticket ticket)
    {
        // A paused choice may still wait for the turn of a stream that has left since.
        if (ticket.Turn is not { Task.IsCompleted: false })
            ticket.Turn = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ticket.State = TicketState.Waiting;
        _line.Add(ticket);
        Admit();
        if (replicas is not null && !_isWatching && _waiting > 0)
            (_isWatching, _) = (true, Task.Run(() => WatchAsync(replicas), CancellationToken.None));
        return ticket.WaitAsync();
    }

    /// <summary>If the newcomer has overfilled the queue, refuses it or others.</summary>
    private void Bound(Ticket newcomer)
    {
        var now = Limits;
        var excess = _line.Waiting - now.MaxQueued;
        if (excess > 0 && !newcomer.IsFlex)
            excess -= _line.PausedFlex;
        if (excess <= 0)
            return;
        var refused = _line.Displaced(newcomer, Math.Min(excess, newcomer.Count))
            ?? (excess <= now.MaxConcurrent && PauseRule.StartsSoon(newcomer, _holders) ? [] : [newcomer]);
        foreach (var ticket in refused)
        {
            Vacate(ticket);
            ticket.Turn!.SetResult(false);
        }
        Admit();
    }

    private static void Settle(Ticket ticket, int tokens)
    {
        ticket.Unsettled -= tokens;
        ticket.Share?.Unsettled -= tokens;
    }

    private void Vacate(Ticket ticket)
    {
        Settle(ticket, ticket.Unsettled);
        if (ticket.State == TicketState.Waiting)
            _line.Remove(ticket);
        else if (ticket.State == TicketState.Running)
        {
            _holders.Remove(ticket);
            (_running, _ofLines) = (_running - ticket.Places, _ofLines - LinePlaces(ticket));
            _pausing -= ticket.IsPausing ? ticket.Places : 0;
            ticket.Share!.Running -= ticket.Places;
            ticket.Held += time.GetElapsedTime(ticket.Since);
        }
        (ticket.State, ticket.Places, ticket.IsPausing) = (TicketState.Away, 0, false);
    }

    private void Admit()
    {
        var most = Limits.MaxConcurrent;
        while (_line.Next is { } next && Math.Min(next.Count, most) is var places && places <= most - _running - KeptFrom(next, most))
        {
            _line.Remove(next);
            _holders.Add(next);
            _running += places;
            next.Share!.Running += places;
            if (next.Starts++ == 0 && _line.Waiting > 0)
            {
                next.Unsettled = next.Arrival.PromptTokens;
                (next.Share.Served, next.Share.Unsettled) = (next.Share.Served + next.Unsettled, next.Share.Unsettled + next.Unsettled);
            }
            next.IsStepping = false;
            (next.State, next.Places, next.Slice, next.Since) = (TicketState.Running, places, 0, time.GetTimestamp());
            _ofLines += LinePlaces(next);
            // The request goes on at once on another thread, and must no longer count as waiting there.
            _waiting = _line.Waiting;
            next.Turn!.SetResult(true);
        }
        _waiting = _line.Waiting;
        Changed?.Invoke();
    }

    /// <summary>A flex request that cannot be paused, such as one on another server, leaves half of the slots to others.</summary>
    /// <returns>Negative: so many slots of resting lines count as free.</returns>
    private int KeptFrom(Ticket ticket, int most) => !ticket.IsFlex ? -_ofLines : !ticket.Arrival.CanPause && _running > 0 ? most / 2 : 0;

    private static int LinePlaces(Ticket ticket) => ticket.Arrival is { Requester.IsBatch: true, CanPause: true } ? ticket.Places : 0;

    /// <summary>Lets waiting requests start when replicas come. It ends with the first change that finds nobody waiting.</summary>
    private async Task WatchAsync(IExpertPool pool)
    {
        while (!_stop.IsCancellationRequested)
        {
            var seen = pool.Peers;
            lock (_gate)
            {
                Admit();
                _isWatching = _waiting > 0;
                if (!_isWatching)
                    return;
            }
            await pool.WaitForChangeAsync(seen, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed record Known(ImmutableArray<ExpertPeer> Peers, QueueLimits Limits);
}
