using System.Globalization;
using Mesh.Joining.Lending;

namespace Expert.Worker.Tests.Lending;

public sealed class LendingLimitsTests
{
    /// <summary>Its clocks skip from 2:00 to 3:00 on 28 March, and go back on 31 October.</summary>
    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("Central", TimeSpan.FromHours(1), "", "", "",
    [
        TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(new(2020, 1, 1), new(2030, 1, 1), TimeSpan.FromHours(1),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(new(1, 1, 1, 2, 0, 0), 3, 28),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(new(1, 1, 1, 3, 0, 0), 10, 31)),
    ]);

    [Theory]
    [InlineData("22-7", "01-04 21:59:30+1", false, "01-04 22:00+1")]
    [InlineData("22-7", "01-04 22:00+1", true, "01-05 07:00+1")]
    [InlineData("22-7", "01-05 07:00+1", false, "01-05 22:00+1")]
    [InlineData("09:30-24", "01-04 23:59+1", true, "01-05 00:00+1")]
    [InlineData("22-7", "03-27 23:00+1", true, "03-28 07:00+2")]
    [InlineData("22-7", "10-30 23:00+2", true, "10-31 07:00+1")]
    [InlineData("2:30-6", "03-28 01:00+1", false, "03-28 03:00+2")]
    [InlineData("2-3", "03-28 01:00+1", false, "03-29 02:00+2")]
    public void Hours_follow_the_wall_clock(string hours, string now, bool lends, string next)
    {
        var limits = new LendingLimits(Hours: LendingHours.Parse(hours));
        Assert.Equal((lends, At(next)), (limits.RestAt(At(now), Zone) is null, limits.NextChange(At(now), Zone)));
    }

    [Fact]
    public void A_pause_that_ends_outside_the_hours_lasts_until_they_begin()
    {
        var (limits, now) = (new LendingLimits(At("01-05 08:00+1"), LendingHours.Parse("22-7")), At("01-04 23:00+1"));
        Assert.Equal("its owner has paused it until 08:00 on 5 Jan", limits.RestAt(now, Zone));
        Assert.Equal(At("01-05 22:00+1"), limits.NextChange(now, Zone));
    }

    [Theory, InlineData(""), InlineData("22"), InlineData("25-7"), InlineData("22-7-9"), InlineData("10pm-7"), InlineData("22:60-7")]
    [InlineData("7-7"), InlineData("0-24")]
    public void Wrong_hours_are_refused(string text) => Assert.Contains("'all'", Assert.Throws<FormatException>(() => LendingHours.Parse(text)).Message);

    private static DateTimeOffset At(string text) => DateTimeOffset.Parse($"2027-{text}:00", CultureInfo.InvariantCulture);
}
