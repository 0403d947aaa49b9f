using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Testing.Models;

namespace Mesh.Servers.Tests.Programs;

/// <summary>What holds for every program, and through the relay.</summary>
public abstract class ServerContract(string program) : IDisposable
{
    protected static readonly string LongText = string.Concat(Enumerable.Repeat("a ", 1500));

    /// <summary>That of the last model that was opened.</summary>
    protected ServerClient Client { get; private set; } = null!;

    [SkippableFact]
    public async Task The_listing_names_the_program_and_stays_equal()
    {
        var (server, ask) = await OpenAsync("chats");
        await server.AllAsync(ask with { MaxTokens = 1 });
        var listing = await Client.ListAsync(default);
        Assert.Equal(program, listing.Program);
        Assert.True(await ListedAsync(ask) is { IsLoaded: true, ContextLength: 1024, EmbeddingsOnly: false, Reasons: false });
        Assert.Equal(listing, await Client.ListAsync(default));
        await Assert.ThrowsAsync<ServerException>(() => server.AllAsync(ask with { Model = "other" }));
    }

    [SkippableFact]
    public async Task An_answer_ends_at_its_limit_or_at_a_stop()
    {
        var (server, ask) = await OpenAsync("chats");
        var whole = await server.TextAsync(ask);
        Assert.Contains(" Rome", whole);
        Assert.True((await server.AllAsync(ask with { MaxTokens = 2 }))[^1] is { IsCut: true, Usage: { PromptTokens: > 5, AnswerTokens: 2 } });
        foreach (var aboveRoom in new[] { 1023, int.MaxValue })
        {
            var stopped = await server.AllAsync(ask with { MaxTokens = aboveRoom, Stops = [" Rome"] });
            Assert.Equal((whole.Split(" Rome")[0], false), (stopped.Text(), stopped[^1].IsCut));
        }
        Assert.Contains("Rome", await server.TextAsync(ask with { Messages = [], Prompt = "The capital of France is Paris. The capital of Italy is", MaxTokens = 4 }));
    }

    [SkippableFact]
    public async Task A_greedy_answer_that_is_cut_at_any_piece_goes_on_to_the_same_text()
    {
        var (server, ask) = await OpenAsync("chats");
        ask = Ask.Greedy(ask.Model, "Write a Python function that adds two numbers.", 20);
        var pieces = (await server.AllAsync(ask))[..^1];
        for (var cut = 1; cut < pieces.Count; cut++)
            if (program == "LM Studio")
                await server.RefusesAsync("continue_final_message", ask.After(pieces[..cut].Text()));
            else
                Assert.Equal(pieces[cut..].Text(), await server.TextAsync(ask.After(pieces[..cut].Text()) with { MaxTokens = ask.MaxTokens - cut }));
        await server.RefusesAsync("continue_final_message", ask.After("{") with { Schema = Ask.City });
    }

    [SkippableFact]
    public async Task A_long_conversation_is_refused_so_that_the_router_knows_what_it_drops()
    {
        var (server, ask) = await OpenAsync("chats");
        var tooLong = ask with { Messages = [new("user", [LongText]), new("assistant", ["Yes."]), .. ask.Messages] };
        foreach (var request in new[] { tooLong, tooLong with { Truncates = true }, Ask.Greedy(ask.Model, LongText) with { Truncates = true } })
        {
            var refusal = await Assert.ThrowsAsync<ApiException>(() => server.AllAsync(request));
            Assert.Equal(("context_length_exceeded", program == "Ollama" ? null : 1024), (refusal.Code, refusal.Overflow?.Limit));
        }
    }

    [SkippableFact]
    public async Task An_option_that_it_lacks_is_refused_unless_it_changes_nothing()
    {
        var (server, ask) = await OpenAsync("chats");
        await server.RefusesAsync("top_a", ask with { Options = Ask.Json("""{"top_a":0.5}""") });
        var neutral = Ask.Json("""{"top_a":0,"min_p":0,"repeat_last_n":-1,"dry_base":2,"min_tokens":0,"logit_bias":[],"num_ctx":1024,"seed":-9007199254740993}""");
        ask = ask with { MaxTokens = 4, Options = neutral, ReasoningBudget = 2, Variables = Ask.Json("""{"enable_thinking":true,"reasoning_effort":"high"}""") };
        Assert.NotEmpty(await server.TextAsync(ask));
    }

    [SkippableFact]
    public async Task A_schema_is_enforced_or_refused()
    {
        var (server, ask) = await OpenAsync("chats");
        var unenforced = Ask.City[..^1] + ""","not":{"required":["x"]}}""";
        foreach (var request in new[] { ask with { Schema = Ask.City }, ask with { Schema = unenforced, IsSchemaLoose = true } })
            Assert.Equal("Rome", (string?)Ask.Json(await server.TextAsync(request))["city"]);
        await server.RefusesAsync("response_format", ask with { Schema = unenforced });
        await server.RefusesAsync("response_format", ask with { Schema = Ask.City, Tools = [Ask.Weather] });
    }

    [SkippableFact]
    public async Task A_tool_is_called_after_an_earlier_result()
    {
        var (server, ask) = await OpenAsync("calls");
        if (program != "Ollama")
            ask.Options["logit_bias"] = JsonNode.Parse("[[0,15]]");
        ServerMessage[] earlier = [new("assistant", [""]) { Calls = [new("1", "get_weather", """{"city":"Rome"}""")] }, new("tool", ["Sun"]) { CallId = "1" }];
        var events = await server.AllAsync(ask with { Messages = [.. ask.Messages, .. earlier], Tools = [Ask.Weather], CallsOnce = true, MustCall = program != "Ollama" });
        Assert.Equal("get_weather", events.Text(ServerEventKind.Call));
        Assert.Equal("Paris", (string?)Ask.Json(events.Text(ServerEventKind.Arguments))["city"]);
    }

    [SkippableFact]
    public async Task Reasoning_is_kept_apart_and_is_turned_off_on_request()
    {
        var (server, ask) = await OpenAsync("reasons");
        Assert.Equal(program is not ("vLLM" or "SGLang"), (await ListedAsync(ask)).Reasons);
        Assert.NotEmpty((await server.AllAsync(ask with { Variables = new() { ["enable_thinking"] = true } })).Text(ServerEventKind.Reasoning));
        await server.RefusesAsync("continue_final_message", ask with { Continues = true, Messages = [.. ask.Messages, new("assistant", ["a"]) { Reasoning = "b" }] });
        ask = ask with { Variables = new() { ["enable_thinking"] = false } };
        var events = await server.AllAsync(ask with { MaxTokens = 5 });
        Assert.Empty(events.Text(ServerEventKind.Reasoning));
        if (program != "LM Studio")
            Assert.Equal(events[2..].Text(), await server.TextAsync(ask.After(events[..2].Text()) with { MaxTokens = 3 }));
    }

    [SkippableFact]
    public async Task An_image_changes_the_answer_and_a_blind_model_refuses_it()
    {
        var (server, ask) = await OpenAsync("sees");
        Assert.NotEqual(await server.TextAsync(With(NoiseImage.Bmp(64, 64, 1))), await server.TextAsync(With(NoiseImage.Bmp(64, 64, 2))));
        if (program is "Ollama" or "llama-server")
            await Assert.ThrowsAsync<ApiException>(() => server.AllAsync(With([.. "RIFF0000WEBP"u8])));
        (server, ask) = await OpenAsync("chats");
        await Assert.ThrowsAsync<ApiException>(() => server.AllAsync(With(NoiseImage.Bmp(64, 64, 1))));

        ServerRequest With(byte[] image) => ask with { Messages = [new("user", ["See ", "."]) { Images = [image] }] };
    }

    [SkippableFact]
    public async Task Vectors_come_in_order_and_have_length_1()
    {
        var (server, ask) = await OpenAsync("embeds");
        Assert.Equal(program is not ("vLLM" or "SGLang"), (await ListedAsync(ask)).EmbeddingsOnly);
        var many = await server.EmbedAsync(new(ask.Model, ["Rome", .. Enumerable.Repeat("the sea", 33)]), default);
        var rome = (await server.EmbedAsync(new(ask.Model, ["Rome"]), default)).Vectors[0];
        Assert.True(many is { Vectors.Count: 34, Tokens: > 0 });
        Assert.Same(many.Vectors[0], many.Vectors.MaxBy(vector => vector.Zip(rome, (a, b) => a * b).Sum()));
        Assert.Equal(1, rome.Sum(number => number * number), 3);
        if (program is "Ollama" or "llama-server")
            Assert.Equal("context_length_exceeded", (await Assert.ThrowsAsync<ApiException>(() => server.EmbedAsync(new(ask.Model, [LongText]), default))).Code);
        var cut = await server.EmbedAsync(new(ask.Model, ["Rome", LongText]) { Truncates = true }, default);
        Assert.Equal(2, cut.Vectors.Count);
        if (program is "Ollama" or "llama-server")
            Assert.Equal(1, cut.Truncated);
    }

    public void Dispose() => Client?.Dispose();

    protected abstract Task<Uri> StartAsync(string model);

    protected virtual IServer Wrap(IServer server) => server;

    protected async Task<ServerModel> ListedAsync(ServerRequest request) => (await Client.ListAsync(default)).Models.Single(model => model.Name == request.Model);

    protected async Task<(IServer Server, ServerRequest Ask)> OpenAsync(string model)
    {
        Client?.Dispose();
        Client = Ask.Client(await StartAsync(model));
        return (Wrap(Client), Ask.Greedy(program == "Ollama" ? $"{model}:latest" : model));
    }
}
