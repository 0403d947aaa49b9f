using Mesh.Contracts.Servers;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Programs;

public sealed class LmStudioReasoningTests : ScriptedTest
{
    private const string On = """{"enable_thinking":true}""", Off = """{"enable_thinking":false}""", High = """{"reasoning_effort":"high"}""";

    [Theory]
    [InlineData("on", "off on", Off, "none"), InlineData("on", "off on", High, "high"), InlineData("low", "low medium high", High, "high")]
    [InlineData("off", "off on", On, "medium"), InlineData("off", "off high", On, "high")]
    [InlineData("low", "low medium high", On, null), InlineData("off", "off on", "{}", null)]
    public async Task Reasoning_is_switched_by_the_effort(string byDefault, string options, string variables, string? sent)
    {
        Server.AsLmStudio(byDefault, options).Models = ["reasons"];
        Assert.Contains("Rome", await Client.TextAsync(With(variables)));
        Assert.Equal(sent, (string?)Server.Calls.Last().Body["reasoning_effort"]);
    }

    [Fact]
    public async Task What_the_model_cannot_do_is_refused()
    {
        Server.AsLmStudio("low", "low medium").Models = ["reasons"];
        Answer(call => call.DeltaAsync(new { reasoning = "Well." }));
        await Client.RefusesAsync("enable_thinking", With(Off));
        await Client.RefusesAsync("reasoning_effort", With(High));
    }

    private static ServerRequest With(string variables) => Ask.Greedy("reasons") with { Variables = Ask.Json(variables) };
}
