using Mesh.Testing;

namespace Mesh.Servers.Tests.Programs;

[Collection(nameof(RunningPrograms)), Trait("Suite", "Full")]
public sealed class OllamaTests(RunningPrograms programs) : RealServerContract("Ollama")
{
    [SkippableFact]
    public async Task It_stops_when_the_caller_leaves()
    {
        var (server, ask) = await OpenAsync("chats");
        // Ollama answers one request at a time, and the thousands of tokens of this list would take longer than the wait.
        const string List = """{"type":"array","items":{"const":"1234567890"},"minItems":700}""";
        ask = ask with { MaxTokens = 1, Options = new() { ["num_ctx"] = 8192 } };
        await server.AnswerAsync(ask with { MaxTokens = 8000, Schema = List }, default).FirstAsync();
        await Eventually.HoldsAsync(async () => (await server.AllAsync(ask)).Count > 0);
        Assert.Equal(8192, (await ListedAsync(ask)).ContextLength);
    }

    [SkippableFact]
    public async Task What_its_own_engine_and_parsers_would_ignore_is_refused()
    {
        var (server, ask) = await OpenAsync("reasons");
        await server.RefusesAsync("repeat_penalty", ask with { Options = new() { ["repeat_penalty"] = 2 } });
        await server.RefusesAsync("reasoning_budget", ask with { ReasoningBudget = 4 });
        await server.RefusesAsync("response_format", ask with { Schema = Ask.City, ReasoningBudget = 0 });
        await server.RefusesAsync("tool_choice", ask with { Tools = [Ask.Weather], MustCall = true });
        await server.RefusesAsync("chat_template_kwargs", ask with { Variables = new() { ["style"] = "short" } });
        Assert.NotEmpty(await server.TextAsync(ask with { Messages = [], Prompt = "a" }));
    }

    [SkippableFact]
    public async Task A_model_that_repeats_itself_is_cut_off_and_the_server_has_not_failed()
    {
        var (server, ask) = await OpenAsync("chats");
        var events = await server.AllAsync(ask with { Options = new() { ["frequency_penalty"] = -100 }, MaxTokens = 100 });
        Assert.True(events is { Count: < 40 } and [.., { IsCut: true }], events.Text());
    }

    [SkippableFact]
    public async Task A_model_is_loaded_by_a_request_and_unloaded_on_demand()
    {
        var (server, ask) = await OpenAsync("embeds");
        await server.EmbedAsync(new(ask.Model, ["Rome"]) { IsRaw = true, KeepAlive = Timeout.InfiniteTimeSpan }, default);
        Assert.True((await ListedAsync(ask)).IsLoaded);
        await Ask.Relayed(server).UnloadAsync(ask.Model, default);
        await Eventually.HoldsAsync(async () => !(await ListedAsync(ask)).IsLoaded);
    }

    protected override async Task<Uri> StartAsync(string model) => (await programs.OllamaAsync(model)).Client.BaseAddress!;
}
