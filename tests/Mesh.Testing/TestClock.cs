using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Testing;

/// <summary>
/// The tests' clock. It stands still, so nothing is late on a busy machine. It knows who waits for it and raises <see cref="Signals"/>,
/// so a test moves it only once the code under test has begun its pause.
/// </summary>
public sealed class TestClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    private readonly ConcurrentDictionary<Alarm, (TimeSpan Length, DateTimeOffset End)> _set = [];
    private long _ticks, _dateTicks;

    /// <summary>It stands at the present, so that certificates and the dates of files fit.</summary>
    public TestClock() : this(DateTimeOffset.UtcNow)
    {
    }

    /// <summary>The lengths of the pauses and timeouts that run now, the one that ends first at the front.</summary>
    public IReadOnlyList<TimeSpan> Pauses => [.. _set.Values.OrderBy(pause => pause.End).Select(pause => pause.Length)];

    /// <summary>Sets the date, as people or NTP do. Timestamps and pauses do not notice it.</summary>
    public TimeSpan DateOffset { get; set; }

    /// <summary>
    /// For a whole service, whose many little pauses no test wants to know. A shorter one than this also ends after as much real time.
    /// The clock does not move then.
    /// </summary>
    public TimeSpan ShortPause { get; init; }

    /// <summary>How far each reading moves the next, so that work takes some time and has an order.</summary>
    public TimeSpan Tick { get; init; }

    private DateTimeOffset Steady => base.GetUtcNow();

    public override DateTimeOffset GetUtcNow() => (Steady + DateOffset).AddTicks(Interlocked.Add(ref _dateTicks, Tick.Ticks));

    public override long GetTimestamp() => Steady.Ticks + Interlocked.Add(ref _ticks, Tick.Ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(this, () => callback(state));
        alarm.Timer = base.CreateTimer(_ => alarm.Ring(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        alarm.Change(dueTime, period);
        return alarm;
    }

    /// <summary>Waits until somebody pauses for this long, and moves to the end of that pause.</summary>
    public Task EndPauseAsync(TimeSpan length) => EndPauseAsync(pause => pause == length);

    /// <summary>Waits until somebody pauses, and moves to the end of the pause that ends first.</summary>
    /// <param name="counts">Tells by its length whether a pause is meant. Null: any.</param>
    /// <returns>Its length.</returns>
    public async Task<TimeSpan> EndPauseAsync(Func<TimeSpan, bool>? counts = null)
    {
        var length = default(TimeSpan?);
        await Signals.UntilAsync(() => (length = EndFirst(counts)) is not null, "somebody pauses", seen: Describe);
        return length!.Value;
    }

    /// <summary>Ends one pause after the other, each once it has begun, until the condition holds.</summary>
    /// <param name="holds">Asked after each signal.</param>
    /// <param name="counts">Tells by its length whether a pause is meant. Leave out the timeouts that must not pass.</param>
    public Task RunUntilAsync(Func<bool> holds, Func<TimeSpan, bool> counts, string what = "the pauses have led to the condition") =>
        RunUntilAsync(holds, counts, what, null);

    /// <summary>Ends one pause after the other until the task has ended, and throws what that throws.</summary>
    /// <param name="counts">Tells by its length whether a pause is meant. Leave out the timeouts that must not pass.</param>
    public async Task RunUntilAsync(Task task, Func<TimeSpan, bool> counts)
    {
        await RunUntilAsync(() => task.IsCompleted, counts, "the pauses have led to the end of the task", () => task);
        await task;
    }

    private Task RunUntilAsync(Func<bool> holds, Func<TimeSpan, bool> counts, string what, Func<Task>? also) =>
        Signals.UntilAsync(() =>
        {
            if (holds())
                return true;
            EndFirst(counts);
            return false;
        }, what, also, Describe);

    private string Describe() => $"These pauses run: {string.Join(", ", Pauses)}.";

    private TimeSpan? EndFirst(Func<TimeSpan, bool>? counts)
    {
        foreach (var (length, end) in _set.Values.Where(pause => counts?.Invoke(pause.Length) != false).OrderBy(pause => pause.End))
        {
            Advance(TimeSpan.FromTicks(Math.Max(0, (end - Steady).Ticks)));
            return length;
        }
        return null;
    }

    private sealed class Alarm(TestClock clock, Action callback) : ITimer
    {
        private readonly Lock _gate = new();
        private TimeSpan _period;
        private int _turn, _setting;

        public ITimer Timer { get; set; } = null!;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            int turn;
            lock (_gate)
            {
                (turn, _period) = (++_turn, period);
                _setting = turn;
                clock._set.TryRemove(this, out _);
            }
            var isChanged = Timer.Change(dueTime, period);
            // Only now, because a test that moved the clock earlier would miss the timer. It may have rung meanwhile.
            lock (_gate)
                if (isChanged && turn == _turn && dueTime > TimeSpan.Zero)
                    clock._set[this] = (dueTime, clock.Steady + dueTime);
            _ = RingByItselfAsync(dueTime, period, turn);
            Signals.Raise();
            return isChanged;
        }

        public void Ring()
        {
            lock (_gate)
            {
                _turn++;
                if (_period > TimeSpan.Zero)
                    clock._set[this] = (_period, clock.Steady + _period);
                else
                    clock._set.TryRemove(this, out _);
            }
            callback();
            Signals.Raise();
        }

        public void Dispose()
        {
            Timer.Dispose();
            lock (_gate)
            {
                (_turn, _period) = (_turn + 1, TimeSpan.Zero);
                clock._set.TryRemove(this, out _);
            }
            Signals.Raise();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private async Task RingByItselfAsync(TimeSpan dueTime, TimeSpan period, int setting)
        {
            for (var length = dueTime; length > TimeSpan.Zero && length < clock.ShortPause; length = period)
            {
                await Task.Delay(length).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                lock (_gate)
                {
                    if (setting != _setting || !clock._set.ContainsKey(this))
                        return;
                    Timer.Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                }
                Ring();
            }
        }
    }
}
