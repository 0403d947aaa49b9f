using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Testing;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Programs;

[Collection(nameof(RunningPrograms)), Trait("Suite", "Full")]
public sealed class LlamaTests(RunningPrograms programs) : RealServerContract("llama-server")
{
    [SkippableFact]
    public async Task It_stops_when_the_caller_leaves()
    {
        var (server, ask) = await OpenAsync("chats");
        var log = (await programs.LlamaAsync("chats")).Process;
        var before = Cancellations();
        var first = await server.AnswerAsync(ask with { MaxTokens = 1000, WantsEarlyUsage = true, Options = new() { ["ignore_eos"] = true } }, default).FirstAsync();
        Assert.True(first.Usage is { PromptTokens: > 5 });
        await Eventually.HoldsAsync(() => Cancellations() > before);

        int Cancellations() => log.Lines.Count(line => line.Contains("cancel task"));
    }

    [SkippableFact]
    public async Task It_obeys_a_grammar_a_biased_text_and_a_budget()
    {
        var (server, ask) = await OpenAsync("chats");
        Assert.Equal("Oslo", await server.TextAsync(ask with { Grammar = "root ::= \"Oslo\"" }));
        Assert.Equal(" cat", await server.TextAsync(ask with { MaxTokens = 1, Options = Ask.Json("""{"logit_bias":[[" cat",100]]}""") }));
        await server.RefusesAsync("num_ctx", ask with { Options = new() { ["num_ctx"] = 2048 } });
        (server, ask) = await OpenAsync("reasons");
        var events = await server.AllAsync(ask with { ReasoningBudget = 4, Variables = new() { ["enable_thinking"] = true } });
        Assert.InRange(events.Text(ServerEventKind.Reasoning).Length, 1, 6);
        Assert.NotEmpty(events.Text());
    }

    [SkippableFact]
    public async Task A_conversation_that_the_template_refuses_is_no_failure_of_the_server()
    {
        var (server, ask) = await OpenAsync("sees");
        await Assert.ThrowsAsync<ApiException>(() => server.AllAsync(ask with { Messages = [.. ask.Messages, .. ask.Messages] }));
    }

    [SkippableFact]
    public async Task A_listing_needs_the_key_and_lets_the_server_sleep()
    {
        await using var llama = new LlamaServer(ServerModels.FileOf("calls"), "--alias", "model", "-c", "256", "--api-key", "right", "--sleep-idle-seconds", "1");
        await llama.ReadyAsync();
        using ServerClient none = Ask.Client(llama.Url), wrong = Ask.Client(llama.Url, "wrong"), right = Ask.Client(llama.Url, "right");
        foreach (var client in new[] { none, wrong })
            Assert.True((await Assert.ThrowsAsync<ServerException>(() => client.ListAsync(default))).IsRefusal);
        await Eventually.HoldsAsync(async () => !(await right.ListAsync(default)).Models[0].IsLoaded);
        Assert.NotEmpty(await right.TextAsync(Ask.Greedy()));
    }

    [SkippableFact]
    public async Task A_router_is_listed_without_loading_a_model()
    {
        using var folder = new TemporaryFolder();
        foreach (var name in new[] { "calls", "sees" })
            File.Copy(ServerModels.FileOf(name), Path.Combine(folder.Path, $"{name}.gguf"));
        await using var router = new LlamaServer(null, "--models-dir", folder.Path);
        await router.ReadyAsync();
        using var client = Ask.Client(router.Url);
        Assert.Equal(2, (await client.ListAsync(default)).Models.Count(model => model is { Name: "calls" or "sees", IsLoaded: false }));
        Assert.DoesNotMatch("\"(loading|loaded|failed)\"", await router.Client.GetStringAsync("/v1/models"));
    }

    protected override async Task<Uri> StartAsync(string model) => (await programs.LlamaAsync(model)).Url;
}

[Collection(nameof(RunningPrograms)), Trait("Suite", "Full")]
public sealed class RelayedLlamaTests(RunningPrograms programs) : RealServerContract("llama-server")
{
    protected override async Task<Uri> StartAsync(string model) => (await programs.LlamaAsync(model)).Url;

    protected override IServer Wrap(IServer server) => Ask.Relayed(server);
}
