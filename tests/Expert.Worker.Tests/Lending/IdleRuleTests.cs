using Mesh.Joining.Lending;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Lending;

public sealed class IdleRuleTests
{
    private static readonly IdleReading Quiet = new(false, 0.02, 0), Busy = Quiet with { Processor = 0.6 };

    private readonly FakeTimeProvider _time = new();
    private readonly IdleRule _rule;

    public IdleRuleTests() => _rule = new(cores: 8, _time);

    [Fact]
    public void It_yields_at_the_second_busy_reading_and_returns_after_two_quiet_minutes() =>
        Assert.Equal([1, 121], Changes(600, second => second < 2 ? Busy : Quiet));

    [Fact]
    public void The_battery_counts_at_once_and_the_GPU_like_the_processor()
    {
        Assert.Equal([0], Changes(1, _ => Quiet with { IsOnBattery = true }));
        Assert.Contains("battery", _rule.Rest);
        Assert.Empty(Changes(600, _ => Quiet with { Gpu = 0.9 }));
        Assert.Contains("GPU", _rule.Rest);
    }

    [Fact]
    public void Short_peaks_and_unknown_readings_change_nothing() => Assert.Empty(Changes(3600, second => second % 5 == 0 ? Busy : default));

    [Fact]
    public void A_load_around_the_limit_makes_it_yield_once() =>
        Assert.Single(Changes(3600, second => Quiet with { Processor = second % 400 < 3 ? 0.3 : 0.2 }));

    [Fact]
    public void A_job_that_comes_every_five_minutes_soon_keeps_it_resting()
    {
        Assert.Equal([1, 129, 301, 549, 601], Changes(36_000, second => second % 300 < 10 ? Busy : Quiet));
        Assert.Single(Changes(3600, _ => Quiet));
        Assert.Equal([1, 121], Changes(600, second => second < 2 ? Busy : Quiet));
    }

    /// <returns>The seconds in which it began or ended a rest.</returns>
    private List<int> Changes(int seconds, Func<int, IdleReading> read) =>
    [
        .. Enumerable.Range(0, seconds).Where(second =>
        {
            var wasIdle = _rule.Rest is null;
            _time.Advance(TimeSpan.FromSeconds(1));
            _rule.Take(read(second));
            return _rule.Rest is null != wasIdle;
        }),
    ];
}
