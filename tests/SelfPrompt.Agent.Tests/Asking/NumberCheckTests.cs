using SelfPrompt.Agent.Asking;

namespace SelfPrompt.Agent.Tests.Asking;

public sealed class NumberCheckTests
{
    private static readonly string[] Results = ["At 2030-01-31 09:15, 23 requests lost 184.26 s on 29876 tokens, 64 % of all. Use q8_0."];

    [Theory]
    [InlineData("23 requests, twenty-three, ٢٣, ２３ or 𝟐𝟑")]
    [InlineData("184.3 s, 184,3 seconds, 184s, about 180 s, three minutes, 3.1 min")]
    [InlineData("29,876 or 29 876 tokens, some 30,000, 30k, thirty thousand")]
    [InlineData("64%, sixty-four per cent")]
    [InlineData("On 2030-01-31 at 9:15. Use `q8_0`.")]
    [InlineData("One of them evicts the other one. Someone often waits.")]
    public void A_number_of_a_tool_may_be_rounded_or_written_in_another_way(string answer) =>
        Assert.Empty(NumberCheck.Unsupported(answer, Results));

    [Theory]
    [InlineData("24"), InlineData("٢٤"), InlineData("४२"), InlineData("四十二"), InlineData("½"), InlineData("Ⅻ"), InlineData("forty-two")]
    [InlineData("23%"), InlineData("64 requests"), InlineData("**184** minutes"), InlineData("23 s"), InlineData("23 GB"), InlineData("23k")]
    [InlineData("184.4"), InlineData("876"), InlineData("29.876"), InlineData("100"), InlineData(".23"), InlineData("0 hours")]
    [InlineData("8"), InlineData("31"), InlineData("15"), InlineData("9:15 pm"), InlineData("23e23"), InlineData("x23"), InlineData("23/184")]
    [InlineData("twice"), InlineData("half"), InlineData("hundreds"), InlineData("an hour"), InlineData("one request"), InlineData("tenfold")]
    public void Any_other_number_is_found(string number) => Assert.NotEmpty(NumberCheck.Unsupported($"It was {number}.", Results));

    [Fact]
    public void Only_a_list_that_counts_from_one_loses_its_numbers() =>
        Assert.Equal("- a\n- b\n77. c", NumberCheck.WithBullets(["1. a", "2) b", "77. c"]));
}
