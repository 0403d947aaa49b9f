using SelfPrompt.Agent.Asking;

namespace SelfPrompt.Agent.Tests.Asking;

public sealed class PeriodTests
{
    private static readonly DateTimeOffset Thursday = new(2030, 1, 31, 0, 0, 0, TimeSpan.FromHours(9));

    [Theory]
    [InlineData("", -9, 15), InlineData("This_Morning", 0, 12), InlineData("today", 0, 15), InlineData("yesterday evening", -6, 0)]
    [InlineData("last 2 hours", 13, 15), InlineData("30m", 14.5, 15), InlineData("9am to 11:00", 9, 11), InlineData("last night", -6, 6)]
    [InlineData("2030-01-29", -48, -24), InlineData("on Tuesday at 10:00", -38.5, -37.5)]
    public void Words_mean_hours_of_the_askers_day(string text, double from, double to) =>
        Assert.Equal(new(Thursday.AddHours(from), Thursday.AddHours(to)), Period.Find(text, Thursday.AddHours(15)));

    [Theory, InlineData("evening"), InlineData("soon"), InlineData("3"), InlineData("0001-01-01"), InlineData("99999999999 days")]
    public void Nothing_is_guessed(string text) => Assert.Null(Period.Find(text, Thursday.AddHours(15)));
}
