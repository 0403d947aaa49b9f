using Mesh.Contracts.Streams;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Streams;

public sealed class HeartbeatTimerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<int> _ticks = [];
    private bool _isBusy;

    [Fact]
    public void It_ticks_rarely_while_idle_and_every_heartbeat_from_a_step_until_its_end()
    {
        using var timer = new HeartbeatTimer(_time, idleBeats: 10, () => _isBusy, _ticks.Add);
        Assert.Equal([1, 10, 10], TicksIn(25));
        timer.OnStep();
        _isBusy = true;
        Assert.Equal(Enumerable.Repeat(1, 25), TicksIn(25));
        _isBusy = false;
        Assert.Equal([1, 10], TicksIn(15));
    }

    private int[] TicksIn(int heartbeats)
    {
        _ticks.Clear();
        for (var n = 0; n < heartbeats; n++)
            _time.Advance(StreamContract.Heartbeat);
        return [.. _ticks];
    }
}
