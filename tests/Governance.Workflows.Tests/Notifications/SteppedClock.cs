using System.Collections.Concurrent;
using Governance.Workflows.Notifications.Receivers;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Governance.Workflows.Tests.Notifications;

/// <summary>A clock that knows who waits for it, so that a test moves it only between two attempts.</summary>
internal sealed class SteppedClock() : FakeTimeProvider(new(2027, 1, 4, 12, 0, 0, TimeSpan.Zero))
{
    private readonly ConcurrentDictionary<Alarm, DateTimeOffset> _pauses = [];

    public TimeProvider WithRealTimers => new Dates(this);

    public bool HasPause => _pauses.Values.Any(end => end > GetUtcNow());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(base.CreateTimer(callback, state, dueTime, period), _pauses);
        if (dueTime != Receiver.AttemptTimeout)
            _pauses[alarm] = GetUtcNow() + dueTime;
        return alarm;
    }

    /// <summary>Waits until an outbox pauses, and moves to the end of that pause.</summary>
    public async Task<TimeSpan> EndPauseAsync()
    {
        var (now, end) = (GetUtcNow(), default(DateTimeOffset));
        await Eventually.HoldsAsync(() => (end = _pauses.Values.Where(at => at > now).DefaultIfEmpty().Min()) > now, "an outbox pauses");
        SetUtcNow(end);
        return end - now;
    }

    private sealed class Dates(TimeProvider clock) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();
    }

    private sealed class Alarm(ITimer timer, ConcurrentDictionary<Alarm, DateTimeOffset> pauses) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

        public void Dispose()
        {
            pauses.TryRemove(this, out _);
            timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
