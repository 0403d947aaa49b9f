using System.Text.Json;

namespace Router.Api.Tests.Protocols.Tools;

/// <summary>Requests that are made for a search, which the mesh does not have. The JSON has single quotes.</summary>
public sealed class HostedSearchTests
{
    private const string Messages = "/v1/messages", Responses = "/v1/responses", Question = "{'role':'user','content':'Ferry times?'}";
    private const string Search = "{'type':'web_search_20250305','name':'web_search'}";

    [Theory]
    [InlineData($"'tools':[{Search}]", "web_search"), InlineData($"'tools':[{Search}],'tool_choice':{{'type':'any'}}", "web_search")]
    [InlineData($"'tools':[{{'name':'f'}},{Search}],'tool_choice':{{'type':'tool','name':'web_search'}}", "web_search")]
    [InlineData("'tools':[{'type':'web_fetch_20250910','name':'web_fetch'}]", "web_fetch")]
    public async Task A_message_has_the_error_of_the_tool_and_can_be_sent_back(string fields, string tool)
    {
        await using var router = await RouterHost.SharedAsync();
        var content = JsonElement.Parse((await router.SendAsync(Messages, $"'messages':[{Question}],{fields}")).Body).GetProperty("content");
        Assert.Equal(["server_tool_use", $"{tool}_tool_result"], content.EnumerateArray().Select(block => Text(block, "type")));
        Assert.Equal((tool, Text(content[0], "id")), (Text(content[0], "name"), Text(content[1], "tool_use_id")));
        Assert.Equal($$"""{"type":"{{tool}}_tool_result_error","error_code":"unavailable"}""", Text(content[1], "content"));
        Assert.Empty(router.Loop.Requests);

        await router.SendAsync(Messages, $"'messages':[{Question},{{'role':'assistant','content':{content}}},{Question}]");
        Assert.Contains($"{tool} failed", ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests.Single().Prompt.Span));
    }

    [Fact]
    public async Task A_stream_of_a_message_has_the_same_blocks()
    {
        await using var router = await RouterHost.SharedAsync();
        var events = EventsOf((await router.SendAsync(Messages, $"'messages':[{Question}],'tools':[{Search}],'stream':true")).Body);
        Assert.Equal(
            "message_start content_block_start content_block_delta content_block_stop content_block_start content_block_stop message_delta message_stop",
            string.Join(' ', events.Select(one => Text(one, "type"))));
        Assert.Contains("web_search_tool_result_error", Text(events[4], "content_block"));
        Assert.Equal("end_turn", Text(events[6].GetProperty("delta"), "stop_reason"));
        Assert.Empty(router.Loop.Requests);
    }

    [Theory]
    [InlineData("'tools':[{'type':'web_search'}]", "web_search_call")]
    [InlineData("'tools':[{'type':'web_search_preview'}],'tool_choice':'required'", "web_search_call")]
    [InlineData("'tools':[{'type':'function','name':'f'},{'type':'web_search'}],'tool_choice':{'type':'web_search'}", "web_search_call")]
    public async Task A_response_has_a_failed_call_and_can_be_continued(string fields, string type)
    {
        await using var router = await RouterHost.SharedAsync();
        var whole = JsonElement.Parse((await router.SendAsync(Responses, $"'input':[{Question}],{fields}")).Body);
        var events = EventsOf((await router.SendAsync(Responses, $"'input':[{Question}],{fields},'stream':true")).Body);
        Assert.Equal(("response.created", "response.completed"), (Text(events[0], "type"), Text(events[^1], "type")));
        JsonElement[] calls =
        [
            whole.GetProperty("output")[0], events[^1].GetProperty("response").GetProperty("output")[0],
            events.First(one => Text(one, "type") == "response.output_item.done").GetProperty("item"),
        ];
        Assert.All(calls, call => Assert.Equal((type, "failed"), (Text(call, "type"), Text(call, "status"))));
        Assert.Empty(router.Loop.Requests);

        await router.SendAsync(Responses, $"'previous_response_id':'{Text(whole, "id")}','input':'And now?'");
        await router.SendAsync(Responses, $"'input':{Text(whole, "output")[..^1]},{Question}]");
        Assert.All(router.Loop.Requests, next => Assert.Contains("No search was made", ScriptedWorkers.Tokenizer.Decode(next.Prompt.Span)));
    }

    [Theory]
    [InlineData(Messages, $"'messages':[{Question}],'tools':[{Search}],'tool_choice':{{'type':'none'}}")]
    [InlineData(Responses, "'input':'Hi','tools':[{'type':'web_search'}],'tool_choice':'none'")]
    [InlineData(Responses, "'input':'Hi','tools':[{'type':'web_search'},{'type':'function','name':'f'}]")]
    public async Task A_model_answers_where_the_search_is_forbidden_or_beside_other_tools(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.StartsWith("tools.web_search", (await router.SendAsync(path, fields)).Ignored);
        Assert.Single(router.Loop.Requests);
    }

    private static string Text(JsonElement owner, string name) => owner.GetProperty(name).ToString();

    private static JsonElement[] EventsOf(string stream) =>
        [.. stream.Split('\n').Where(line => line.StartsWith("data: ", StringComparison.Ordinal)).Select(line => JsonElement.Parse(line[6..]))];
}
