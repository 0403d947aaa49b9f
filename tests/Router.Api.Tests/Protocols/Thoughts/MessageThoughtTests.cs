using System.Text.Json;
using System.Text.Json.Nodes;

namespace Router.Api.Tests.Protocols.Thoughts;

public sealed class MessageThoughtTests(ThinkingModel model) : IClassFixture<ThinkingModel>
{
    private const string Path = "/v1/messages", Answer = "<think>\n40 and 2.\n</think>\n\nIt is 42.";

    [Fact]
    public async Task A_thought_is_a_block_before_the_text()
    {
        await using var router = await model.StartAsync(Answer);
        var message = await router.AskAsync(Path, Ask());
        Assert.Equal("""[{"type":"thinking","thinking":"40 and 2.","signature":""},{"type":"text","text":"It is 42."}]""", message.GetProperty("content").GetRawText());
        Assert.Equal("end_turn", message.GetProperty("stop_reason").GetString());
    }

    [Fact]
    public async Task A_thought_is_streamed_as_a_block_of_its_own()
    {
        await using var router = await model.StartAsync(Answer);
        using var answer = await router.PostAsync(Path, Ask("""{"stream":true}""").ToJsonString());
        var events = (await answer.Content.ReadAsStringAsync()).Split('\n').Where(line => line.StartsWith("data: ")).Select(line => JsonDocument.Parse(line[6..]).RootElement).ToArray();
        Assert.Equal(["thinking", "text"], events.Where(e => Type(e) == "content_block_start").Select(e => Type(e.GetProperty("content_block"))));
        Assert.Equal([0, 0, 1, 1], events.Where(e => Type(e) is "content_block_start" or "content_block_stop").Select(e => e.GetProperty("index").GetInt32()));
        var deltas = events.Where(e => Type(e) == "content_block_delta").Select(e => e.GetProperty("delta")).ToLookup(Type);
        Assert.Equal("40 and 2.", string.Concat(deltas["thinking_delta"].Select(d => d.GetProperty("thinking").GetString())));
        Assert.Equal("It is 42.", string.Concat(deltas["text_delta"].Select(d => d.GetProperty("text").GetString())));

        static string? Type(JsonElement e) => e.GetProperty("type").GetString();
    }

    [Fact]
    public async Task An_answer_that_ends_inside_of_a_thought_has_no_text()
    {
        await using var router = await model.StartAsync("<think>40 and 2 and so on");
        var message = await router.AskAsync(Path, Ask("""{"max_tokens":8}"""));
        Assert.Equal("thinking", Assert.Single(message.GetProperty("content").EnumerateArray()).GetProperty("type").GetString());
        Assert.Equal("max_tokens", message.GetProperty("stop_reason").GetString());
    }

    [Theory]
    [InlineData("""{"thinking":{"type":"disabled"}}""", "assistant:\n<think></think>")]
    [InlineData("""{"thinking":{"type":"enabled","budget_tokens":1024}}""", "assistant:\n")]
    public async Task Thinking_and_earlier_thoughts_reach_the_template(string fields, string end)
    {
        await using var router = await model.StartAsync("Yes.");
        var body = Ask(fields);
        body["messages"] = JsonNode.Parse("""
            [{"role":"user","content":"Hi"},
             {"role":"assistant","content":[{"type":"thinking","thinking":"A guest.","signature":""},{"type":"text","text":"Hello."}]},
             {"role":"user","content":"Hi"}]
            """);
        await router.AskAsync(Path, body);
        Assert.Contains("assistant\n<think>A guest.</think>Hello.", ThinkingModel.Prompt(router));
        Assert.EndsWith("Hi\n" + end, ThinkingModel.Prompt(router));
    }

    private static JsonObject Ask(string fields = "{}")
    {
        var body = JsonNode.Parse("""{"model":"mesh","max_tokens":100,"messages":[{"role":"user","content":"Hi"}]}""")!.AsObject();
        foreach (var (name, value) in JsonNode.Parse(fields)!.AsObject())
            body[name] = value!.DeepClone();
        return body;
    }
}
