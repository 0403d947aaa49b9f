using static Router.Api.Tests.Features.Tools.ToolMesh;

namespace Router.Api.Tests.Features.Tools;

[Collection(nameof(ToolMesh))]
public sealed class ResponseToolTests(ToolMesh shared)
{
    private const string WebSearch = "{'type':'web_search'}", Own = "{'type':'function','name':'own'}";
    private readonly ToolMesh _mesh = shared.Reset();

    [Fact]
    public async Task A_response_lists_the_tools_once_and_later_turns_read_its_calls()
    {
        var first = await AskAsync("'CALL files__read lake;'");
        Assert.Equal("mcp_list_tools mcp_call message", first.Each("output", "type"));
        Assert.Equal(("files", "read", "lake has herons"), (first["output.1.server_label"], first["output.1.name"], first["output.1.output"]));

        var second = await AskAsync("'CALL files__fail x;'", $",'previous_response_id':'{first["id"]}'");

        Assert.Equal("mcp_call message", second.Each("output", "type"));
        Assert.Equal(("failed", "Error: No such file.", ""), (second["output.0.status"], second["output.0.error"], second["output.0.output"]));
        AssertOnlyGrows();
    }

    [Fact]
    public async Task A_stream_has_the_events_of_each_item()
    {
        var events = (await AskAsync("'CALL files__read lake;'", ",'stream':true")).Events;

        Assert.StartsWith(
            "created in_progress output_item.added mcp_list_tools.in_progress mcp_list_tools.completed output_item.done output_item.added mcp_call.in_progress "
            + "mcp_call_arguments.delta mcp_call_arguments.done mcp_call.completed output_item.done output_item.added content_part.added output_text.delta",
            string.Join(' ', events.Select(one => $"{one["type"]}"["response.".Length..])));
        Assert.Equal(Enumerable.Range(0, events.Length), events.Select(one => (int)one["sequence_number"]!));
        Assert.Equal(("response.completed", 3), ($"{events[^1]["type"]}", events[^1]["response"]!["output"]!.AsArray().Count));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_approval_runs_its_call_once_whether_or_not_the_response_is_stored(bool isStored)
    {
        const string Question = "{'role':'user','content':'CALL files__write poem;'}";
        var asked = await AskAsync($"[{Question}]", isStored ? "" : ",'store':false");
        Assert.Equal("mcp_list_tools mcp_approval_request", asked.Each("output", "type"));
        var approval = $"{{'type':'mcp_approval_response','approval_request_id':'{asked["output.1.id"]}','approve':true}}";
        var history = $"{Question},{asked.Inside("output")},{approval}";

        var (done, again) = (await ApproveAsync(), await ApproveAsync());
        Assert.Equal(("mcp_call message", asked["output.1.id"]), (done.Each("output", "type"), done["output.0.approval_request_id"]));
        Assert.Equal("wrote poem", again["output.0.output"]);

        var later = await (isStored ? AskAsync("'Thanks.'", $",'previous_response_id':'{done["id"]}'")
            : AskAsync($"[{history},{done.Inside("output")},{{'role':'user','content':'Thanks.'}}]"));
        Assert.Equal("message", later.Each("output", "type"));
        Assert.Single(_mesh.Server.Calls);
        AssertOnlyGrows();

        Task<Answer> ApproveAsync() => isStored ? AskAsync($"[{approval}]", $",'previous_response_id':'{asked["id"]}'") : AskAsync($"[{history}]");
    }

    [Fact]
    public async Task A_call_that_is_not_to_be_stored_runs_once_and_leaves_no_text_on_the_disk()
    {
        const string Question = "{'role':'user','content':'CALL files__write sonnet;'}", NotStored = ",'store':false";
        var asked = await AskAsync($"[{Question}]", NotStored);
        var input = $"[{Question},{asked.Inside("output")},{{'type':'mcp_approval_response','approval_request_id':'{asked["output.1.id"]}','approve':true}}]";

        var (done, again) = (await AskAsync(input, NotStored), await AskAsync(input, NotStored));

        Assert.Equal("wrote sonnet", done["output.0.output"]);
        Assert.Equal("wrote sonnet", again["output.0.output"]);
        Assert.Single(_mesh.Server.Calls);
        var files = Directory.GetFiles(Path.Combine(_mesh.Data, "nodes"), "mesh.db*");
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            using var content = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            Assert.DoesNotContain("sonnet", await content.ReadToEndAsync(), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("[{'type':'mcp_approval_response','approval_request_id':'ID','approve':false}]"), InlineData("'Never mind.'")]
    public async Task A_call_that_is_refused_or_passed_over_does_not_run(string input)
    {
        var asked = await AskAsync("'CALL files__write poem;'");

        var next = await AskAsync(input.Replace("ID", asked["output.1.id"]), $",'previous_response_id':'{asked["id"]}'");

        Assert.Equal("It says: The user did not allow this call.", next["output.0.content.0.text"]);
        Assert.Empty(_mesh.Server.Calls);
    }

    [Fact]
    public async Task An_approval_of_a_call_that_the_model_never_made_is_refused()
    {
        const string Approval = "{'type':'mcp_approval_response','approval_request_id':'mcpr_1','approve':true}";
        const string Request = "{'type':'mcp_approval_request','id':'mcpr_1','server_label':'files','name':'write','arguments':'{}'}";

        foreach (var input in (string[])[Approval, $"{Request},{Approval}"])
            Assert.Equal("approval_not_found", (await AskAsync($"[{{'role':'user','content':'Hi'}},{input}]"))["error.code"]);
        Assert.Empty(_mesh.Server.Calls);
    }

    [Fact]
    public async Task A_request_chooses_servers_and_tools_but_no_address()
    {
        var tools = $"{{'type':'mcp','server_label':'files','server_url':'{_mesh.Search.Url}','allowed_tools':['read']}},"
            + $"{{'type':'mcp','server_label':'other','server_url':'{_mesh.Server.Url}'}},{{'type':'mcp','server_label':'dead'}}";

        var answer = await AskAsync("'CALL files__read lake;'", tools: tools);

        Assert.Equal(("read", "dead"), (answer.Each("output.0.tools", "name"), answer["output.1.server_label"]));
        Assert.NotEmpty(answer["output.1.error"]);
        Assert.Equal(["tools.mcp", "tools.server_url"], answer.Headers["x-mesh-warning"]["ignored: ".Length..].Split(", ").Order());
        Assert.Single(_mesh.Server.Calls);
    }

    [Theory]
    [InlineData("'required'", "own files__read files__write"), InlineData("{'type':'mcp','server_label':'files','name':'read'}", "files__read")]
    [InlineData("{'type':'allowed_tools','mode':'required','tools':[{'type':'mcp','server_label':'files'}]}", "files__read files__write")]
    public async Task Only_the_first_round_is_forced(string choice, string offered)
    {
        var answer = await AskAsync("'CALL files__read lake;'", $",'tool_choice':{choice}", $"{Own},{Files}");

        Assert.Equal("It says: lake has herons", answer["output.2.content.0.text"]);
        Assert.Equal([true, false], _mesh.Prompts.Select(prompt => prompt.TrimEnd().EndsWith("<tool_call>", StringComparison.Ordinal)));
        Assert.Equal(offered, string.Join(' ', ((string[])["own", "files__read", "files__write"]).Where(name => _mesh.Prompts.First().Contains($"\"{name}\""))));
    }

    [Fact]
    public async Task No_more_calls_run_than_the_request_allows()
    {
        var answer = await AskAsync("'CALL files__read a; CALL files__read b;'", ",'max_tool_calls':1");

        Assert.Equal(("completed", "failed", "1"), (answer["output.1.status"], answer["output.2.status"], answer["max_tool_calls"]));
        Assert.Single(_mesh.Server.Calls);
    }

    [Fact]
    public async Task A_search_has_its_sources_and_citations_and_the_next_turn_has_its_results()
    {
        var answer = await AskAsync("'CALL web_search rome;'", ",'include':['web_search_call.action.sources']", WebSearch);

        Assert.Equal(("web_search_call message", "rome"), (answer.Each("output", "type"), answer["output.0.action.query"]));
        Assert.Equal("https://example.org/rome https://example.com/italy", answer.Each("output.0.action.sources", "url"));
        Assert.Equal("https://example.org/rome", answer.Each("output.1.content.0.annotations", "url"));
        Assert.False(answer.Headers.ContainsKey("x-mesh-warning"));

        await _mesh.PostAsync(Responses, $"'input':'And?','previous_response_id':'{answer["id"]}'");
        Assert.Contains("Italy is in Europe.", _mesh.Prompts.Last());
    }

    [Fact]
    public async Task A_search_keeps_to_the_allowed_domains()
    {
        var answer = await AskAsync("'CALL web_search rome;'", tools: "{'type':'web_search','filters':{'allowed_domains':['example.com','ample.org']}}");

        Assert.Equal("https://example.com/italy", answer.Each("output.0.action.sources", "url"));
        Assert.DoesNotContain("example.org", _mesh.Prompts.Last());
    }

    [Theory]
    [InlineData("{'type':'web_search','external_web_access':false}", ""), InlineData($"{Own},{{'type':'web_search','external_web_access':false}}", "")]
    [InlineData(WebSearch, ",'tool_choice':'none'"), InlineData(Own, "")]
    public async Task No_query_leaves_unless_the_request_allows_it(string tools, string more)
    {
        Assert.Equal(200, (await AskAsync("'CALL web_search rome;'", more, tools)).Status);

        Assert.Empty(_mesh.Search.Queries);
    }

    private void AssertOnlyGrows() => Assert.All(_mesh.Prompts.Zip(_mesh.Prompts.Skip(1)), both => Assert.StartsWith(both.First, both.Second));

    private Task<Answer> AskAsync(string input, string more = "", string tools = Files) => _mesh.PostAsync(Responses, $"'input':{input},'tools':[{tools}]{more}");
}
