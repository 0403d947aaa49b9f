using Mesh.Testing;
using Mesh.Testing.Servers;

namespace Router.Api.Tests.Servers;

public sealed class ServerFailureTests : ServerTest
{
    private const string Streamed = $$""" {{Question}}, "stream": true, "stream_options": {"include_usage": true} """, Delta = "choices.0.delta.content";

    [Theory, InlineData(500), InlineData(429), InlineData(200)]
    public async Task A_server_that_fails_before_its_first_token_is_replaced_unseen(int status)
    {
        First.Routes[Chat] = call => call.JsonAsync("nonsense", status);
        await AddBothAsync();
        Assert.Equal(Answer, At(await AskAsync(Chat, Streamed), Delta));
        Assert.Single(ChatsOf(First));
    }

    [Fact]
    public async Task A_stream_goes_on_at_the_next_server_within_its_limit()
    {
        First.Routes[Chat] = BreakOffAsync;
        await AddBothAsync();
        var events = await AskAsync(Chat, $"{Streamed}, \"max_tokens\": 4");
        Assert.Equal(("The capital is Rome", "length", "4"), (At(events, Delta), At(events, "choices.0.finish_reason"), At(events, "usage.completion_tokens")));
        Assert.Equal("The capital", At([ChatsOf(Second).Single().Body], "messages.1.content"));
    }

    [Fact]
    public async Task An_answer_that_nobody_has_seen_begins_again()
    {
        First.Routes[Chat] = async call =>
        {
            await call.DeltaAsync(new { reasoning = "Lost" });
            await BreakOffAsync(call);
        };
        await AddBothAsync();
        var answer = await AskAsync(Chat, Question);
        Assert.Equal((Answer, "", "5"), (At(answer, "choices.0.message.content"), At(answer, "choices.0.message.reasoning_content"), At(answer, "usage.completion_tokens")));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_stream_that_no_server_can_continue_ends_with_an_error(bool hasReasoning)
    {
        First.Routes[Chat] = async call =>
        {
            await call.DeltaAsync(new { reasoning = hasReasoning ? "Well." : "" });
            await BreakOffAsync(call);
        };
        await using var unknown = await StandInServer.StartAsync();
        await AddAsync("first", $"{First.Url}");
        await AddAsync("second", $"{(hasReasoning ? Second : unknown).Url}");
        var events = await AskAsync(Chat, Streamed);
        Assert.Equal(("The capital", "", "server_failed"), (At(events, Delta), At(events, "choices.0.finish_reason"), At(events, "error.code")));
        Assert.Contains("first.model", At(events, "error.message"));
    }

    [Fact]
    public async Task A_request_goes_to_the_server_that_can_obey_it()
    {
        await using var unknown = await StandInServer.StartAsync();
        await AddAsync("unknown", $"{unknown.Url}");
        await AddAsync("second", $"{Second.Url}");
        Assert.Equal(Answer, At(await AskAsync(Chat, $"{Streamed}, \"min_tokens\": 2"), Delta));
    }

    [Fact]
    public async Task If_all_servers_fail_the_client_may_try_again()
    {
        First.Routes[Chat] = Second.Routes[Chat] = call => call.ErrorAsync(500, "Out of memory");
        await AddBothAsync();
        Assert.Contains("Out of memory", (await RouterHost.ErrorAsync(await PostAsync(Chat, Streamed), 503)).ToString());
    }

    [Theory, InlineData(Chat, true), InlineData(Chat, false), InlineData("/v1/embeddings", true), InlineData("/v1/embeddings", false)]
    public async Task A_halt_and_a_client_that_leaves_end_the_request_at_the_server(string path, bool halts)
    {
        First.Routes[path] = call => call.StallAsync();
        await AddBothAsync();
        var asking = PostAsync(path, path == Chat ? Question : """ "input": "Hi" """);
        await Signals.UntilAsync(() => First.Calls.Any(call => call.Path == path));
        if (halts)
        {
            await Router.Node.HaltAsync("halt", default);
            Assert.Contains("mesh_halted", (await RouterHost.ErrorAsync(await asking, 503)).ToString());
        }
        else
            Router.Client.CancelPendingRequests();
        await Signals.UntilAsync(() => First.Calls.Any(call => call.HasLeft));
        Assert.DoesNotContain(Second.Calls, call => call.Path == path);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_silent_request_moves_when_its_server_stops_listing()
    {
        First.Routes[Chat] = call =>
        {
            First.Routes["/v1/models"] = list => list.ErrorAsync(502, "Gone");
            return call.StallAsync();
        };
        await AddBothAsync();
        Assert.Equal(Answer, await TextAsync());
        Assert.Equal("away", (string?)(await EntryAsync("first.model"))["state"]);
        Assert.Equal(Answer, await TextAsync());

        First.AsVllm();
        await Signals.UntilAsync(async () => (string?)(await EntryAsync("first.model"))["state"] == "ready", "it is back");
    }

    private static async Task BreakOffAsync(StandInCall call)
    {
        await call.TextAsync("The");
        await call.TextAsync(" capital");
    }
}
