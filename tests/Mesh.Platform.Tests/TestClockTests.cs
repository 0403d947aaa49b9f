using Mesh.Testing;

namespace Mesh.Platform.Tests;

public sealed class TestClockTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);
    private readonly TestClock _clock = new();

    private TimeSpan Passed => _clock.GetUtcNow() - _clock.Start;

    [Fact]
    public async Task It_moves_only_once_the_pause_that_is_meant_has_begun()
    {
        var timeout = Task.Delay(Minute, _clock);
        var ending = _clock.EndPauseAsync(Second);
        Assert.Equal((false, TimeSpan.Zero), (ending.IsCompleted, Passed));
        await Task.WhenAll(Task.Delay(Second, _clock), ending);
        Assert.Equal((false, Second), (timeout.IsCompleted, Passed));
    }

    [Fact]
    public async Task Pauses_end_in_the_order_of_their_ends_and_not_of_their_lengths()
    {
        _ = Task.Delay(Minute, _clock);
        _clock.Advance(Minute - Second);
        _ = Task.Delay(2 * Second, _clock);
        Assert.Equal([Minute, 2 * Second], _clock.Pauses);
        Assert.Equal((Minute, Minute), (await _clock.EndPauseAsync(), Passed));
        Assert.Equal([2 * Second], _clock.Pauses);
    }

    [Fact]
    public void A_timer_is_a_pause_only_while_it_is_set()
    {
        var rings = 0;
        var timer = _clock.CreateTimer(_ => rings++, null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        Assert.Equal((1, 0), (rings, _clock.Pauses.Count));
        timer.Change(Second, Minute);
        _clock.Advance(Second);
        Assert.Equal((2, Minute), (rings, Assert.Single(_clock.Pauses)));
        timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Assert.Empty(_clock.Pauses);
        timer.Change(Second, Timeout.InfiniteTimeSpan);
        timer.Dispose();
        Assert.Empty(_clock.Pauses);
    }

    [Fact]
    public async Task It_runs_through_the_pauses_of_a_task_and_no_further()
    {
        var timeout = Task.Delay(Minute, _clock);
        await _clock.RunUntilAsync(Task.Run(async () =>
        {
            for (var pause = 0; pause < 5; pause++)
                await Task.Delay(Second, _clock);
        }), pause => pause == Second);
        Assert.Equal((false, 5 * Second), (timeout.IsCompleted, Passed));
    }

    [Fact]
    public async Task A_date_that_is_set_moves_neither_timestamps_nor_pauses()
    {
        var (began, pause) = (_clock.GetTimestamp(), Task.Delay(Second, _clock));
        _clock.DateOffset = Minute;
        Assert.Equal((Minute, TimeSpan.Zero, false), (Passed, _clock.GetElapsedTime(began), pause.IsCompleted));
        await _clock.EndPauseAsync(Second);
        await pause;
        Assert.Equal((Minute + Second, Second), (Passed, _clock.GetElapsedTime(began)));
    }
}
