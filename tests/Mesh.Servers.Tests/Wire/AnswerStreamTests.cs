using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Testing;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Wire;

public sealed class AnswerStreamTests : ScriptedTest
{
    [Fact]
    public async Task Comments_and_empty_chunks_do_not_put_off_the_first_piece()
    {
        var (held, answer) = (HoldAsync(), Client.AllAsync(Ask.Greedy()));
        var call = await held;
        for (var minute = 0; minute < 10; minute++)
        {
            await call.WriteAsync(": ping\n\n");
            await call.TextAsync("");
            Assert.False(answer.IsCompleted);
            Time.Advance(TimeSpan.FromMinutes(1));
        }
        Assert.Equal("It took too long to answer.", (await FailsAsync(answer)).Message);
        await Signals.UntilAsync(() => call.HasLeft);
    }

    [Theory, InlineData(false, 120), InlineData(true, 600)]
    public async Task Silence_ends_an_answer_but_a_slow_caller_does_not(bool hasTools, int seconds)
    {
        var (events, call) = await BeginAsync(Ask.Greedy() with { Tools = hasTools ? [Ask.Weather] : [] });
        Time.Advance(TimeSpan.FromDays(1));
        await PauseAsync(events, call, seconds - 1);
        var next = events.MoveNextAsync().AsTask();
        await call.WriteAsync("data: {");
        Time.Advance(TimeSpan.FromSeconds(seconds));
        await FailsAsync(next);
    }

    [Fact]
    public async Task A_slow_answer_goes_on_and_a_dribbling_one_ends()
    {
        var (events, call) = await BeginAsync(Ask.Greedy(maxTokens: 1000));
        foreach (var seconds in Enumerable.Repeat(4, 200).Concat(Enumerable.Repeat(100, 6)))
            await PauseAsync(events, call, seconds);
        Assert.Equal("It answers too slowly.", (await FailsAsync(PauseAsync(events, call, 100))).Message);
    }

    [Theory, InlineData("disposes"), InlineData("cancels"), InlineData("cancels a read")]
    public async Task The_connection_closes_when_the_caller(string how)
    {
        using var leaving = new CancellationTokenSource();
        var (events, call) = await BeginAsync(Ask.Greedy(), leaving.Token);
        var read = how == "cancels a read" ? events.MoveNextAsync().AsTask() : null;
        await (how == "disposes" ? events.DisposeAsync().AsTask() : leaving.CancelAsync());
        await Signals.UntilAsync(() => call.HasLeft);
        if (how != "disposes")
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read ?? events.MoveNextAsync().AsTask());
    }

    [Theory]
    [InlineData(200, "aaaaaaaa", "line that is too long")]
    [InlineData(200, ": ping ping ping ping\n", "no part of an answer")]
    [InlineData(200, "data: {\"choices\":[{\"delta\":{\"content\":\"a\"}}]}\n", "longer answer")]
    [InlineData(500, "aaaaaaaa", "status 500.")]
    public async Task A_flood_ends(int status, string text, string message)
    {
        Answer(async call =>
        {
            call.Context.Response.StatusCode = status;
            while (!call.Context.RequestAborted.IsCancellationRequested)
                await call.WriteAsync(string.Concat(Enumerable.Repeat(text, 4096)));
        });
        Assert.Contains(message, (await FailsAsync(Client.AllAsync(Ask.Greedy()))).Message);
        Server.Routes["/v1/models"] = Server.Routes[StandInServer.Chat];
        await FailsAsync(Client.ListAsync(default));
    }

    [Theory]
    [InlineData("{"), InlineData("[DONE]"), InlineData("""{"error":{"code":400}}"""), InlineData("""{"usage":{"prompt_tokens":-1}}""")]
    [InlineData("""{"choices":[{"delta":{"content":5}}]}"""), InlineData("""{"choices":[{"delta":{"content":"\ud800"}}]}""")]
    [InlineData("""{"choices":[{"finish_reason":"abort"}]}"""), InlineData("""{"choices":[{"delta":{"tool_calls":[{"function":{"arguments":"{}"}}]}}]}""")]
    public async Task A_malformed_chunk_is_a_failure_of_the_server(string chunk)
    {
        Answer(call => call.WriteAsync($"data: {chunk}\n\ndata: {{\"choices\":[{{\"finish_reason\":\"stop\"}}]}}"));
        await FailsAsync(Client.AllAsync(Ask.Greedy()));
    }

    [Fact]
    public async Task A_reply_that_ends_early_or_breaks_is_a_failure()
    {
        Answer(call => call.TextAsync("a"));
        await FailsAsync(Client.AllAsync(Ask.Greedy()));
        var (events, held) = await BeginAsync(Ask.Greedy());
        held.Context.Abort();
        Assert.Equal("It broke the connection.", (await FailsAsync(events.MoveNextAsync().AsTask())).Message);
    }

    [Theory]
    [InlineData(400, "Bad", true), InlineData(422, "Bad", true), InlineData(500, "Jinja Exception: No.", true), InlineData(400, "Failed to load model", false)]
    [InlineData(403, "No", false), InlineData(404, "No", false), InlineData(429, "Busy", false), InlineData(500, "Out of memory", false)]
    public async Task A_status_blames_the_request_or_the_server(int status, string message, bool isOfRequest)
    {
        Answer(call => call.ErrorAsync(status, message));
        await Assert.ThrowsAsync(isOfRequest ? typeof(ApiException) : typeof(ServerException), () => Client.AllAsync(Ask.Greedy()));
    }

    [Theory, InlineData(false, "get_time {} other { } "), InlineData(true, "get_time {} ")]
    public async Task A_name_is_put_together_and_only_the_allowed_calls_pass(bool callsOnce, string expected)
    {
        Answer(async call =>
        {
            foreach (var (index, name, arguments) in new[] { (0, "get_", ""), (0, "time", ""), (0, "", "{}"), (1, "other", "{ }") })
                await call.DeltaAsync(new { tool_calls = new[] { new { index, function = new { name, arguments } } } });
            await call.EndAsync(4);
        });
        Assert.Equal(expected, string.Join(' ', (await Client.AllAsync(Ask.Greedy() with { Tools = [Ask.Weather], CallsOnce = callsOnce })).Select(piece => piece.Text)));
    }

    [Fact]
    public async Task Ranks_come_in_the_order_of_the_texts()
    {
        Server.AsVllm().Routes["/v1/rerank"] = call => call.WriteAsync("""{"results":[{"index":1,"relevance_score":7},{"index":0,"relevance_score":-2}]}""");
        Assert.Equal([[-2f], [7f]], (await Ask.Relayed(Client).EmbedAsync(new(StandInServer.Model, ["a", "b"]) { Query = "c" }, default)).Vectors);
        await FailsAsync(Client.EmbedAsync(new(StandInServer.Model, ["a"]) { Query = "c" }, default));
    }

    private async Task PauseAsync(IAsyncEnumerator<ServerEvent> events, StandInCall call, int seconds)
    {
        var next = events.MoveNextAsync();
        Time.Advance(TimeSpan.FromSeconds(seconds));
        await call.TextAsync("a");
        Assert.True(await next);
    }
}
