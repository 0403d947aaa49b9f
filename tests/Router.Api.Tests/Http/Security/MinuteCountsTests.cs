using Mesh.Accounts.Limits;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Http.Security;

public sealed class MinuteCountsTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Another_routers_counts_hold_until_their_minute_is_over()
    {
        MinuteCounts one = new(_time), two = new(_time);
        Assert.Null(one.TryAdd("ann", 2));
        two.SetOthers([one.ToNote()]);
        _time.Advance(TimeSpan.FromSeconds(40));
        Assert.Null(two.TryAdd("ann", 2));
        Assert.Equal(TimeSpan.FromSeconds(20), two.TryAdd("ann", 2));
        Assert.Null(two.TryAdd("ben", 2));
        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Null(two.TryAdd("ann", 2));
        Assert.Equal(TimeSpan.FromSeconds(40), two.TryAdd("ann", 2));
        Assert.Empty(one.ToNote().Counts);
    }

    [Fact]
    public void The_counts_of_a_clock_that_is_ahead_hold_too()
    {
        MinuteCounts ahead = new(new FakeTimeProvider(_time.GetUtcNow().AddSeconds(30))), behind = new(_time);
        ahead.TryAdd("ann", 1);
        behind.SetOthers([ahead.ToNote()]);
        Assert.NotNull(behind.TryAdd("ann", 1));
    }

    [Fact]
    public void A_flood_of_callers_does_not_push_out_a_busy_one()
    {
        var counts = new MinuteCounts(_time);
        counts.TryAdd("ann", 2);
        counts.TryAdd("ann", 2);
        for (var i = 0; i < 2 * MinuteCounts.MaxCallers; i++)
            counts.TryAdd($"{i}", 2);
        Assert.NotNull(counts.TryAdd("ann", 2));
        Assert.Equal((MinuteCounts.MaxNoted, true), (counts.ToNote().Counts.Count, counts.ToNote().Counts.ContainsKey("ann")));
    }
}
