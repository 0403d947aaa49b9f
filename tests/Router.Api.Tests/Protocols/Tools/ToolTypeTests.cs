using System.Text.Json;
using Mesh.Grammar.Tests;

namespace Router.Api.Tests.Protocols.Tools;

/// <summary>Tools that are no plain functions: in namespaces, with a text for input, or hosted.</summary>
public sealed class ToolTypeTests
{
    private const string Responses = "/v1/responses", Chat = "/v1/chat/completions";
    private const string Notes =
        """{"type":"namespace","name":"mcp__notes__","description":"My notes.","tools":[{"type":"function","name":"count"},{"type":"custom","name":"edit"}]}""";
    private const string Patch = "*** \"Köln\"\n\t\\ 😀";
    private const string PatchCall = """<tool_call>""" + "\n" + """{"name": "edit", "arguments": {"input": "*** \"K\u00f6ln\"\n\t\\ \ud83d\ude00"}}""" + "\n</tool_call>";

    [Fact]
    public async Task A_call_names_its_namespace_and_the_model_reads_it_again_as_it_wrote_it()
    {
        const string Written = "<tool_call>\n{\"name\": \"mcp__notes__count\", \"arguments\": {}}\n</tool_call>";
        await using var router = await StartAsync(Written);
        var first = await AskAsync(router, Responses, $$"""  "input":"Count.","tools":[{"type":"function","name":"count"},{{Notes}}]  """);
        var call = first.GetProperty("output")[0];
        Assert.Equal(["function_call", "count", "mcp__notes__"], Texts(call, "type", "name", "namespace"));
        Assert.Contains("My notes.", Prompt(router));
        await AskAsync(router, Responses, $$"""
            "previous_response_id":"{{first.GetProperty("id")}}","input":[{"type":"function_call_output","call_id":"{{call.GetProperty("call_id")}}","output":"3"}]
            """);
        Assert.Contains(Written, Prompt(router));
    }

    [Fact]
    public async Task A_custom_tool_gets_plain_text_and_its_call_can_be_answered()
    {
        await using var router = await StartAsync(PatchCall);
        var first = await AskAsync(router, Responses, """
            "input":"Edit.","tools":[{"type":"custom","name":"edit","format":{"type":"grammar","syntax":"lark","definition":"start: HUNK+"}}]
            """);
        var call = first.GetProperty("output")[0];
        Assert.Equal(["custom_tool_call", "edit", Patch], Texts(call, "type", "name", "input"));
        Assert.Contains("start: HUNK+", Prompt(router));
        await AskAsync(router, Responses, $$"""
            "previous_response_id":"{{first.GetProperty("id")}}","input":[{"type":"custom_tool_call_output","call_id":"{{call.GetProperty("call_id")}}","output":"Done."}]
            """);
        Assert.Contains("""{"input": "*** \"Köln\"\n\t\\ 😀"}""", Prompt(router));
        Assert.Contains("<tool_response>\nDone.", Prompt(router));
    }

    [Fact]
    public async Task The_input_of_a_custom_tool_is_streamed_in_events_of_its_own()
    {
        await using var router = await StartAsync(PatchCall);
        using var response = await router.PostAsync(Responses, """{"model":"mesh","stream":true,"input":"Edit.","tools":[{"type":"custom","name":"edit"}]}""");
        var events = (await response.Content.ReadAsStringAsync()).Split('\n').Where(line => line.StartsWith("data: ", StringComparison.Ordinal))
            .Select(line => JsonElement.Parse(line[6..])).ToLookup(e => e.GetProperty("type").GetString());
        Assert.Equal(Patch, string.Concat(events["response.custom_tool_call_input.delta"].Select(e => e.GetProperty("delta").GetString())));
        Assert.Equal(Patch, events["response.custom_tool_call_input.done"].Single().GetProperty("input").GetString());
        Assert.Equal(Patch, events["response.output_item.done"].Single().GetProperty("item").GetProperty("input").GetString());
    }

    [Fact]
    public async Task Chat_has_custom_tools_too()
    {
        await using var router = await StartAsync(PatchCall);
        var answer = await AskAsync(router, Chat, """
            "messages":[{"role":"user","content":"Edit."}],"tools":[{"type":"custom","custom":{"name":"edit"}}],"tool_choice":{"type":"custom","custom":{"name":"edit"}}
            """);
        var message = answer.GetProperty("choices")[0].GetProperty("message");
        Assert.Equal(["edit", Patch], Texts(message.GetProperty("tool_calls")[0].GetProperty("custom"), "name", "input"));
        await AskAsync(router, Chat, $$"""  "messages":[{"role":"user","content":"Edit."},{{message}},{"role":"tool","tool_call_id":"x","content":"Done."}]  """);
        Assert.Contains("""{"input": "*** \"Köln""", Prompt(router));
    }

    [Fact]
    public async Task A_regular_expression_of_a_custom_tool_is_enforced()
    {
        await using var router = await StartAsync("");
        await AskAsync(router, Responses, """
            "input":"When?","max_output_tokens":100,"parallel_tool_calls":false,"tool_choice":{"type":"custom","name":"year"},
            "tools":[{"type":"function","name":"other"},{"type":"custom","name":"year","format":{"type":"grammar","syntax":"regex","definition":"19\\d\\d|2000"}}]
            """);
        Assert.Matches("""(?s)"year".*"input":\s*"(19\d\d|2000)"\s*}""", RandomWalk.Take(router.Loop.Requests[0].Constraint!, 100, new Random(1), "year"));
    }

    [Theory]
    [InlineData(Responses, """  "input":[{"role":"user","content":"Hi"},{"type":"web_search_call","id":"ws_1"}],"tools":[{"type":"web_search"},{"type":"tool_search"}]  """)]
    [InlineData(Responses, """  "input":"Hi","tools":[{"type":"mcp"}],"tool_choice":{"type":"allowed_tools","mode":"auto","tools":[{"type":"mcp"}]}  """)]
    [InlineData(Chat, """  "messages":[{"role":"user","content":"Hi"}],"tools":[{"type":"web_search_preview"}]  """)]
    [InlineData("/v1/messages", """  "max_tokens":9,"messages":[{"role":"user","content":"Hi"}],"tools":[{"type":"bash_20250124","name":"bash"}]  """)]
    public async Task Hosted_tools_that_nothing_forces_are_left_out(string path, string fields)
    {
        await using var router = await StartAsync("Hello.");
        await AskAsync(router, path, fields);
        Assert.Equal(ScriptedWorkers.Tokenizer.EncodeChat([new("user", "Hi")]), router.Loop.Requests[0].Prompt.ToArray());
    }

    [Theory]
    [InlineData("""  "tools":[{"type":"mcp"}],"tool_choice":"required"  """, "tool_choice")]
    [InlineData($$"""  "tools":[{"type":"function","name":"mcp__notes__count"},{{Notes}}]  """, "tools[1].tools[0].name")]
    [InlineData("""  "tools":[{"type":"namespace","name":"a","tools":[{"type":"namespace","name":"b"}]}]  """, "tools[0].tools[0].type")]
    [InlineData($$"""  "tools":[{{Notes}}],"tool_choice":{"type":"function","name":"count","namespace":"other"}  """, "tool_choice.name")]
    public async Task What_cannot_be_called_as_asked_is_refused(string fields, string parameter)
    {
        await using var router = await StartAsync("");
        var error = await RouterHost.ErrorAsync(await router.PostAsync(Responses, $$"""{"model":"mesh","input":"Hi",{{fields}}}"""), 400);
        Assert.Equal(parameter, error.GetProperty("param").GetString());
    }

    [Fact]
    public async Task The_many_tools_of_MCP_servers_are_taken_with_their_long_names_and_descriptions()
    {
        await using var router = await StartAsync("");
        var tools = Enumerable.Range(0, 200)
            .Select(i => new { name = $"mcp__{new string('a', 70)}.t{i}", description = new string('a', i == 0 ? 20_000 : 1), input_schema = new { } });
        var count = await router.AskAsync("/v1/messages/count_tokens", new { model = "mesh", messages = new[] { new { role = "user", content = "Hi" } }, tools });
        Assert.True(count.GetProperty("input_tokens").GetInt32() > 2000);
    }

    private static Task<RouterHost> StartAsync(string answer)
    {
        var experts = new ScriptedWorkers { ContextLength = 4096 };
        experts.Put("alpha", Mesh.Contracts.Experts.ExpertState.Ready);
        return RouterHost.StartAsync(experts, new() { Answer = answer });
    }

    private static Task<JsonElement> AskAsync(RouterHost router, string path, string fields) => router.AskAsync(path, JsonElement.Parse($$"""{"model":"mesh",{{fields}}}"""));

    private static string Prompt(RouterHost router) => ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests[^1].Prompt.Span);

    private static IEnumerable<string?> Texts(JsonElement owner, params string[] names) => names.Select(name => owner.GetProperty(name).GetString());
}
