using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Leases;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http.Nodes;

internal sealed partial class GovernedNode
{
    private LeaseState _lastLease;

    /// <summary>The timestamp of the last change of <see cref="_lastLease"/>.</summary>
    private long _leaseChanged;

    private SignedCheckpoint? _head;
    private TaskCompletionSource? _nextHead;

    public TimeSpan LeaseLeft => _lease.Remaining;

    public async Task<string> WaitForHeadAsync(string? seen, CancellationToken cancellationToken)
    {
        while (true)
        {
            var now = WatchHead();
            if (now.Head?.ToString() is { } note && note != seen)
                return note;
            await now.Next.WaitAsync(cancellationToken);
        }
    }

    public async Task WaitForLeaseAsync(CancellationToken cancellationToken)
    {
        await WakeAsync(cancellationToken);
        // The timer may not have seen the loss yet.
        WatchLease();
        var left = _options.LeaseTime * 2 - _clock.GetElapsedTime(Volatile.Read(ref _leaseChanged));
        if (Lease != LeaseState.Lost || left <= TimeSpan.Zero)
            return;
        using var deadline = new CancellationTokenSource(left, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            for (var seen = Revision; Lease == LeaseState.Lost && !IsHalted;)
                seen = await WaitForChangeAsync(seen, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // It is lost for longer than a stall takes.
        }
    }

    private void OnHead(SignedCheckpoint head)
    {
        TaskCompletionSource? next;
        lock (_changing)
            (_head, next, _nextHead) = (head, _nextHead, null);
        next?.SetResult();
        if (_lease.IsHeld)
            _sleep.OnLease();
        WatchLease();
    }

    /// <summary>Tells whoever waits when the lease came or went, and looks again before it can go.</summary>
    private void WatchLease()
    {
        // Read once: what was published is what the next look compares with.
        var (lease, now) = (Lease, _clock.GetTimestamp());
        LeaseState last;
        // The state and its time change together. Otherwise a waiter could take a new loss for an old one.
        lock (_changing)
        {
            (last, _lastLease) = (_lastLease, lease);
            if (lease != last)
                Volatile.Write(ref _leaseChanged, now);
        }
        if (lease != last)
        {
            LogLease(LevelOf(lease, last), lease, last);
            Publish();
        }
        if (lease != LeaseState.Held)
            return;
        // More often than it can end, for a clock that is set forward ends it earlier.
        var (remaining, most) = (_lease.Remaining + TimeSpan.FromMilliseconds(1), _options.LeaseTime / 4);
        _leaseTimer.Change(remaining < most ? remaining : most, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Before the first head there is nothing to lose, and a sleep is no news.</summary>
    private static LogLevel LevelOf(LeaseState lease, LeaseState last) => (lease, last) switch
    {
        (LeaseState.Lost, LeaseState.Held or LeaseState.Asleep) => LogLevel.Warning,
        (LeaseState.Asleep, _) or (_, LeaseState.Asleep) => LogLevel.Debug,
        _ => LogLevel.Information,
    };
}
