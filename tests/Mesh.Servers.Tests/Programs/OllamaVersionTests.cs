namespace Mesh.Servers.Tests.Programs;

/// <summary>Against a stand-in for the versions that are newer than the installed one.</summary>
public sealed class OllamaVersionTests : ScriptedTest
{
    private const string Repeats = "prediction aborted, token repeat limit reached";

    [Theory]
    [InlineData("0.24.0", false), InlineData("0.30.0-rc1", null), InlineData("0.34.1", null)]
    public async Task Shifting_is_left_alone_where_a_change_would_load_the_model_again(string version, bool? shift)
    {
        Become(version);
        await Client.AllAsync(Ask.Greedy());
        var body = Server.Calls.Last().Body;
        Assert.Equal((shift, false), ((bool?)body["shift"], (bool)body["truncate"]!));
    }

    [Fact]
    public async Task Typical_p_goes_only_to_a_version_that_has_it()
    {
        var typical = Ask.Greedy() with { Options = new() { ["typical_p"] = 0.5 } };
        Become("0.34.1");
        Assert.Equal("Rome", await Client.TextAsync(typical with { Options = new() { ["typical_p"] = 1 } }));
        await Client.RefusesAsync("typical_p", typical);
        Become("0.34.0");
        using var older = Ask.Client(Server.Url);
        await older.AllAsync(typical);
        Assert.Equal(0.5, (double?)Server.Calls.Last().Body["options"]!["typical_p"]);
    }

    [Theory]
    [InlineData(101), InlineData(1), InlineData(0)]
    public async Task The_error_about_equal_tokens_cuts_the_answer_and_any_other_fails_it(int sent)
    {
        Become("0.34.1");
        var error = Repeats;
        Server.Routes["/api/chat"] = async call =>
        {
            for (var i = 0; i < sent; i++)
                await call.WriteAsync("""{"message":{"content":"."},"done":false}""" + "\n");
            await (sent == 0 ? call.JsonAsync(new { error }, 500) : call.WriteAsync($$"""{"error":"{{error}}"}""" + "\n"));
        };
        var events = await Client.AllAsync(Ask.Greedy(maxTokens: 200));
        Assert.Equal((sent, true), (events.Text().Length, events[^1].IsCut));
        error = "model runner has unexpectedly stopped";
        await FailsAsync(Client.AllAsync(Ask.Greedy(maxTokens: 200)));
    }

    private void Become(string version)
    {
        Server.Routes["/api/version"] = call => call.JsonAsync(new { version });
        Server.Routes["/api/ps"] = call => call.WriteAsync("""{"models":[]}""");
        Server.Routes["/api/tags"] = call => call.WriteAsync("""{"models":[{"name":"model"}]}""");
        Server.Routes["/api/show"] = call => call.WriteAsync("""{"capabilities":["completion"]}""");
        Server.Routes["/api/chat"] = call => version == "0.34.1" && call.Body["options"]!["typical_p"] is not null
            ? call.JsonAsync(new { error = "typical_p is no longer supported" }, 400)
            : call.WriteAsync("""{"message":{"content":"Rome"},"done":true,"done_reason":"stop"}""" + "\n");
    }
}
