using static Router.Api.Tests.Features.Tools.ToolMesh;

namespace Router.Api.Tests.Features.Tools;

[Collection(nameof(ToolMesh))]
public sealed class MessageSearchTests(ToolMesh shared)
{
    private const string Question = "{'role':'user','content':'CALL web_search rome;'}";
    private readonly ToolMesh _mesh = shared.Reset();

    [Fact]
    public async Task A_message_has_the_search_and_its_citations_and_can_be_sent_back()
    {
        var answer = await AskAsync();

        Assert.Equal(("server_tool_use web_search_tool_result text", "end_turn"), (answer.Each("content", "type"), answer["stop_reason"]));
        Assert.Equal((answer["content.0.id"], "Rome Italy"), (answer["content.1.tool_use_id"], answer.Each("content.1.content", "title")));
        Assert.Equal(("https://example.org/rome", "1"), (answer.Each("content.2.citations", "url"), answer["usage.server_tool_use.web_search_requests"]));

        var next = await _mesh.PostAsync(Messages, $"'messages':[{Question},{{'role':'assistant','content':[{answer.Inside("content")}]}},{{'role':'user','content':'And?'}}]");
        Assert.Contains("[2] Italy\nhttps://example.com/italy\nItaly is in Europe.", _mesh.Prompts.Last());
        Assert.Equal("external", next.Headers["x-mesh-label"]);
    }

    [Fact]
    public async Task A_stream_has_the_same_blocks()
    {
        var answer = await AskAsync(",'stream':true");

        Assert.Equal(("server_tool_useweb_search_tool_resulttext", """{"query":"rome"}"""), (answer["content_block.type"], answer["delta.partial_json"]));
        Assert.Equal(("It says: [1] Rome", "https://example.org/rome", "external"), (answer["delta.text"], answer["delta.citation.url"], answer["mesh.label"]));
        Assert.Equal([0, 1, 2], answer.Events.Where(one => $"{one["type"]}" == "content_block_stop").Select(one => (int)one["index"]!));
    }

    [Fact]
    public async Task No_text_follows_a_failed_search()
    {
        _mesh.Search.AllowsJson = false;

        var answer = await AskAsync();

        Assert.Equal(("server_tool_use web_search_tool_result", "end_turn"), (answer.Each("content", "type"), answer["stop_reason"]));
        Assert.Equal("unavailable", answer["content.1.content.error_code"]);
    }

    [Fact]
    public async Task The_requests_limits_hold()
    {
        _mesh.Say = _ => _mesh.Prompts.Count < 3 ? CallOf("web_search", $"rome {_mesh.Prompts.Count}") : null;

        var answer = await AskAsync(tool: ",'max_uses':1,'blocked_domains':['example.org']");

        Assert.Equal(("Italy", "max_uses_exceeded"), (answer.Each("content.1.content", "title"), answer["content.3.content.error_code"]));
        Assert.Single(_mesh.Search.Queries);
    }

    private Task<Answer> AskAsync(string more = "", string tool = "") =>
        _mesh.PostAsync(Messages, $"'messages':[{Question}],'tools':[{{'type':'web_search_20250305','name':'web_search'{tool}}}]{more}");
}
