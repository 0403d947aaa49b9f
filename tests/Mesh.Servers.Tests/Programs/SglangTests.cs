using Mesh.Contracts.Requests;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Programs;

[Collection(nameof(RunningPrograms))]
public sealed class SglangTests(RunningPrograms programs) : ServerContract("SGLang")
{
    [Fact]
    public async Task Options_and_earlier_reasoning_get_its_names()
    {
        var (server, ask) = await OpenAsync("reasons");
        await server.AllAsync(ask with
        {
            Messages = [.. ask.Messages, new("assistant", ["a"]) { Reasoning = "b" }, .. ask.Messages],
            Options = Ask.Json("""{"repeat_penalty":2,"top_k":5,"min_p":0.1}"""),
            Grammar = "root ::= [a]",
            ReasoningBudget = 0,
        });
        var body = programs.Sglang.Calls.Last().Body;
        Assert.Equal("2 5 0.1 root ::= [a]", $"{body["repetition_penalty"]} {body["top_k"]} {body["min_p"]} {body["ebnf"]}");
        Assert.Equal("b false", $"{body["messages"]![1]!["reasoning_content"]} {body["chat_template_kwargs"]!["thinking"]}");
    }

    [Fact]
    public async Task What_it_would_change_or_ignore_is_refused()
    {
        var (server, ask) = await OpenAsync("chats");
        await server.RefusesAsync("messages", ask.After("The") with { Continues = false });
        await server.RefusesAsync("suffix", new(ask.Model, 4) { Prompt = "a", Suffix = "c" });
    }

    [Fact]
    public async Task A_text_whose_limit_exceeds_the_context_gets_the_room_that_is_left()
    {
        var (server, ask) = await OpenAsync("chats");
        Assert.Contains("Rome", await server.TextAsync(new(ask.Model, null) { Prompt = "In Italy" }));
        Assert.Equal(1021, (int?)programs.Sglang.Calls.Last().Body["max_tokens"]);
    }

    [Fact]
    public async Task A_text_that_exceeds_the_context_is_refused_as_too_long()
    {
        var (server, ask) = await OpenAsync("chats");
        var refusal = await Assert.ThrowsAsync<ApiException>(() => server.AllAsync(new(ask.Model, 4) { Prompt = LongText }));
        Assert.Equal("context_length_exceeded", refusal.Code);
    }

    [Theory]
    [InlineData("tuned", "tuned"), InlineData("model", null)]
    public async Task An_adapter_is_named_in_its_own_field(string model, string? adapter)
    {
        await using var server = (await StandInServer.StartAsync()).AsSglang().WithAdapter("sglang");
        using var client = Ask.Client(server.Url);
        await client.AllAsync(Ask.Greedy(model));
        Assert.Equal(adapter, (string?)server.Calls.Last().Body["lora_path"]);
    }

    protected override Task<Uri> StartAsync(string model) => Task.FromResult(programs.Sglang.Url);
}
