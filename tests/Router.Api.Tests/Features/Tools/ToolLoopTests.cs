using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Features.Tools.Loop;
using Mesh.Testing;
using static Router.Api.Tests.Features.Tools.ToolMesh;

namespace Router.Api.Tests.Features.Tools;

/// <summary>The loop, through chat completions.</summary>
[Collection(nameof(ToolMesh))]
public sealed class ToolLoopTests(ToolMesh shared)
{
    private readonly ToolMesh _mesh = shared.Reset();

    [Fact]
    public async Task An_allowed_call_runs_and_the_next_round_begins_with_the_same_prompt()
    {
        var answer = await AskAsync("CALL files__read lake;");

        Assert.Equal(("It says: lake has herons", "stop", ""), (answer["choices.0.message.content"], answer["choices.0.finish_reason"], answer["choices.0.message.tool_calls"]));
        Assert.Equal(("completed", "files", "read"), (answer.Each("mesh.calls", "status"), answer["mesh.calls.0.server"], answer["mesh.calls.0.tool"]));
        Assert.Equal(("external", "external"), (answer["mesh.label"], answer.Headers["x-mesh-label"]));
        Assert.Contains("not trained", answer["mesh.tool_warnings.0"]);
        Assert.False(answer.Headers.ContainsKey("x-mesh-warning"));
        Assert.StartsWith(_mesh.Prompts.First() + CallOf("files__read", "lake"), _mesh.Prompts.Last());
        Assert.True(int.Parse(answer["usage.total_tokens"], null) > 1.5 * int.Parse(answer["mesh.context_tokens"], null));
    }

    [Fact]
    public async Task All_rounds_are_one_record_and_one_counted_request()
    {
        var before = await CountAsync();
        var answer = await AskAsync("CALL files__read lake;");

        var record = (await _mesh.GetAsync("/mesh/requests?limit=2"))["requests"]!.AsArray().Single(one => $"{one!["id"]}" == answer["id"])!;
        Assert.True((double)record["tool_seconds"]! > 0);
        Assert.Equal((answer["usage.prompt_tokens"], answer["usage.completion_tokens"]), ($"{record["prompt_tokens"]}", $"{record["completion_tokens"]}"));
        Assert.Equal((before.Requests + 1, before.Tokens + int.Parse(answer["usage.prompt_tokens"], null)), await CountAsync());

        async Task<(int Requests, int Tokens)> CountAsync() => (await _mesh.GetAsync("/mesh/usage"))["data"]!.AsArray() is var rows
            ? (rows.Sum(row => (int)row!["requests"]!), rows.Sum(row => (int)row!["prompt_tokens"]!)) : default;
    }

    [Theory, InlineData(""), InlineData(",'mesh':{'detach':true}")]
    public async Task A_stream_tells_each_change_of_a_call_and_ends_once(string more)
    {
        var answer = await AskAsync("CALL files__read lake; CALL files__fail x;", ",'stream':true" + more);

        Assert.Equal("runningcompletedrunningfailed", answer["mesh.call.status"]);
        Assert.Equal(("It says: Error: No such file.", "stop", ""), (answer["choices.0.delta.content"], answer["choices.0.finish_reason"], answer["choices.0.delta.tool_calls"]));
        Assert.Equal(("assistant", "external"), (answer["choices.0.delta.role"], answer.Headers["x-mesh-label"]));
        Assert.Single(answer.Events.Select(one => $"{one["id"]} {one["created"]}").Distinct());
    }

    [Fact]
    public async Task A_call_waits_for_approval_and_runs_once_however_often_that_comes()
    {
        var asked = await AskAsync("CALL files__write poem;");
        Assert.Equal(("waiting", "tool_calls", "derived"), (asked["mesh.calls.0.status"], asked["choices.0.finish_reason"], asked["mesh.label"]));
        Assert.Empty(_mesh.Server.Calls);

        var answers = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => ApproveAsync(asked, true)));
        await _mesh.RestartAsync();

        Assert.All(answers.Append(await ApproveAsync(asked, true)), one => Assert.Equal("It says: wrote poem", one["choices.0.message.content"]));
        Assert.Single(_mesh.Server.Calls);
    }

    [Fact]
    public async Task Reading_ahead_has_the_tools_in_its_prompt_and_runs_no_approved_call()
    {
        var asked = await AskAsync("CALL files__write poem;");
        var read = await AskAsync("CALL files__write poem;", ",'mesh':{'read_ahead':true}");
        Assert.Equal((asked["usage.prompt_tokens"], "0"), (read["usage.prompt_tokens"], read["usage.completion_tokens"]));

        Assert.Equal("0", (await ApproveAsync(asked, true, mesh: ",'read_ahead':true"))["usage.completion_tokens"]);
        Assert.Empty(_mesh.Server.Calls);
    }

    [Fact]
    public async Task A_refused_or_changed_call_does_not_run()
    {
        var asked = await AskAsync("CALL files__write poem;");

        Assert.Equal("denied", (await ApproveAsync(asked, false))["mesh.calls.0.status"]);
        Assert.Equal("approval_not_found", (await ApproveAsync(asked with { Text = asked.Text.Replace("poem", "will") }, true))["error.code"]);
        Assert.Equal("failed", (await ApproveAsync(asked, true, _mesh.User))["mesh.calls.0.status"]);
        Assert.Empty(_mesh.Server.Calls);
    }

    [Theory]
    [InlineData("write", "'never'", "completed"), InlineData("read", "'always'", "waiting")]
    [InlineData("write", "{'never':{'tool_names':['write']}}", "completed"), InlineData("write", "{'never':{'tool_names':['read']}}", "waiting")]
    [InlineData("read", "{'never':{'tool_names':['read']},'always':{'tool_names':['read']}}", "waiting")]
    public async Task The_user_can_say_yes_in_advance_or_ask_to_be_asked(string tool, string approval, string status) => Assert.Equal(
        status, (await AskAsync($"CALL files__{tool} x;", tools: $"{Files[..^1]},'require_approval':{approval}}}"))["mesh.calls.0.status"]);

    [Fact]
    public async Task The_clients_own_call_ends_the_loop_and_is_the_only_one_that_it_gets()
    {
        var answer = await AskAsync("CALL files__read lake; CALL own x;", ",'stream':true", $"{Files},{{'type':'function','function':{{'name':'own'}}}}");

        Assert.Equal(("own", "tool_calls", "runningcompleted"), (answer["choices.0.delta.tool_calls.0.function.name"], answer["choices.0.finish_reason"], answer["mesh.call.status"]));
        Assert.Matches("^0+$", answer["choices.0.delta.tool_calls.0.index"]);
    }

    [Fact]
    public async Task A_server_that_is_not_granted_is_left_out_and_not_listed()
    {
        var answer = await _mesh.PostAsync(Chat, Fields("Hi", "", Files), _mesh.User);

        Assert.Equal(("No tool.", "ignored: tools.mcp"), (answer["choices.0.message.content"], answer.Headers["x-mesh-warning"]));
        Assert.Contains("not granted", answer["mesh.tool_warnings.0"]);
        Assert.DoesNotContain("files__", _mesh.Prompts.Single());
        Assert.Equal("""{"servers":[],"search":true}""", (await _mesh.GetAsync("/mesh/tools", _mesh.User)).ToJsonString());
        Assert.Equal("tool_server_not_found", $"{(await _mesh.GetAsync("/mesh/tools/files", _mesh.User))["error"]!["code"]}");
        Assert.Equal(
            ["read", "flood", "hang", "fail"],
            (await _mesh.GetAsync("/mesh/tools/files"))["tools"]!.AsArray().Where(tool => (bool)tool!["allowed"]!).Select(tool => $"{tool!["name"]}"));
    }

    [Fact]
    public async Task The_model_and_the_user_hear_of_a_dead_server()
    {
        var answer = await AskAsync("Hi", tools: "{'type':'mcp','server_label':'dead'}");

        Assert.Contains("'dead' is left out", answer["mesh.tool_warnings.0"]);
        Assert.Contains("do not answer", _mesh.Prompts.Single());
    }

    [Fact]
    public async Task A_model_that_never_stops_calling_is_stopped()
    {
        _mesh.Say = _ => CallOf("files__read", $"{_mesh.Prompts.Count}");

        var answer = await AskAsync("Hi", tools: $"{Files[..^1]},'allowed_tools':['read']}}");

        Assert.Equal((ToolRounds.MaxRounds, "stop"), (_mesh.Server.Calls.Count, answer["choices.0.finish_reason"]));
        Assert.Contains("limit of rounds", answer["mesh.tool_warnings"]);
    }

    [Fact]
    public async Task The_token_limit_is_for_all_rounds_and_a_cut_call_does_not_run()
    {
        var call = ScriptedWorkers.Tokenizer.Encode(CallOf("files__read", "lake")).Length;

        var cut = await AskAsync("CALL files__read lake;", $",'max_tokens':{call - 3}");
        Assert.Equal("length", cut["choices.0.finish_reason"]);
        Assert.Empty(_mesh.Server.Calls);

        var longer = await AskAsync("CALL files__read lake;", $",'max_tokens':{call + 3}");
        Assert.Equal(("length", $"{call + 3}"), (longer["choices.0.finish_reason"], longer["usage.completion_tokens"]));
    }

    [Fact]
    public async Task Large_results_are_cut_so_that_the_answer_has_room()
    {
        var answer = await AskAsync("CALL files__flood a; CALL files__flood b;");

        Assert.Equal("stop", answer["choices.0.finish_reason"]);
        Assert.All([answer["mesh.calls.0.output"], answer["mesh.calls.1.output"]], output => Assert.EndsWith("does not fit the context.]", output));
        Assert.Contains(answer["mesh.calls.1.output"], _mesh.Prompts.Last());
        Assert.InRange(int.Parse(answer["mesh.context_tokens"], null), ContextLength / 2, ContextLength * 7 / 8);
    }

    [Fact]
    public async Task A_retry_does_not_run_a_call_again_but_a_new_question_does()
    {
        var fields = Fields($"CALL files__read {Guid.NewGuid()};", "", Files);
        Assert.Equal(200, (await _mesh.PostAsync(Chat, fields, null, ("x-stainless-retry-count", "1"))).Status);

        var retry = await _mesh.PostAsync(Chat, fields, null, ("x-stainless-retry-count", "2"));
        Assert.Equal((424, "tool_already_ran", 1), (retry.Status, retry["error.code"], _mesh.Server.Calls.Count));

        Assert.Equal(200, (await _mesh.PostAsync(Chat, fields, null, ("x-stainless-retry-count", "0"))).Status);
        foreach (var (key, status) in ((string, int)[])[("a", 200), ("a", 424), ("b", 200)])
            Assert.Equal(status, (await _mesh.PostAsync(Chat, fields, null, ("Idempotency-Key", key))).Status);
    }

    [Theory, InlineData(ErrorKind.Unavailable), InlineData(ErrorKind.Invalid)]
    public async Task A_failure_after_a_call_has_a_status_that_no_client_retries(ErrorKind kind)
    {
        _mesh.Say = _ => _mesh.Prompts.Count == 1 ? null : throw new ApiException(kind, "The expert is gone.");

        var answer = await AskAsync("CALL files__read lake;");

        Assert.Equal((424, "tool_already_ran"), (answer.Status, answer["error.code"]));
        Assert.Contains("The expert is gone.", answer["error.message"]);
    }

    [Fact]
    public async Task A_consensus_runs_only_the_call_that_won()
    {
        var answer = await AskAsync("CALL files__read lake;", ",'mesh':{'consensus':3}");

        Assert.Equal("It says: lake has herons", answer["choices.0.message.content"]);
        Assert.True(_mesh.Prompts.Count > 2);
        Assert.Single(_mesh.Server.Calls);
    }

    [Fact]
    public async Task A_halt_ends_a_running_call_and_lets_no_approved_one_begin()
    {
        var asked = await AskAsync("CALL files__write poem;");
        var hanging = AskAsync("CALL files__hang x; CALL files__read y;");
        await Signals.UntilAsync(() => !_mesh.Server.Calls.IsEmpty);

        await _mesh.Router.Node.HaltAsync("halt", default);
        Answer[] answers = [await hanging, await ApproveAsync(asked, true)];
        await _mesh.Router.Node.ResumeAsync("resume", default);

        Assert.All(answers, answer => Assert.Equal(ApiErrors.MeshHalted, answer["error.code"]));
        Assert.Equal("hang", _mesh.Server.Calls.Single().Tool);
    }

    [Fact]
    public async Task An_answer_stays_external_when_it_comes_back_without_its_results()
    {
        _mesh.Say = prompt => prompt.Contains("herons") ? null : $"Let me look.\n{CallOf("files__read", "lake")}";
        var said = JsonValue.Create((await AskAsync("Birds?"))["choices.0.message.content"]).ToJsonString();

        var next = await _mesh.PostAsync(Chat, $"'messages':[{{'role':'user','content':'Birds?'}},{{'role':'assistant','content':{said}}},{{'role':'user','content':'So?'}}]");

        Assert.Contains("Let me look.", said);
        Assert.Equal("external", next.Headers["x-mesh-label"]);
    }

    [Fact]
    public async Task A_chat_searches_first_and_cites_only_real_results()
    {
        _mesh.Say = prompt => prompt.Contains("capital of Italy") ? "🏛 Rome [1], not [7] or https://example.net/fake." : null;

        var answer = await _mesh.PostAsync(Chat, "'messages':[{'role':'user','content':'CALL web_search rome;'}],'web_search_options':{}", _mesh.User);

        Assert.Equal("rome", _mesh.Search.Queries.Single());
        Assert.Equal(
            """[{"type":"url_citation","url_citation":{"url":"https://example.org/rome","title":"Rome","start_index":7,"end_index":10}}]""",
            JsonNode.Parse(answer["choices.0.message.annotations"])!.ToJsonString());
    }

    [Theory, InlineData(",'n':2", "n"), InlineData(",'mesh':{'receipt':true}", "mesh.receipt")]
    public async Task What_cannot_hold_for_several_rounds_is_refused(string more, string parameter) =>
        Assert.Equal(parameter, (await AskAsync("CALL files__read lake;", more))["error.param"]);

    private static string Fields(string question, string more, string tools) => $"'messages':[{{'role':'user','content':'{question}'}}],'tools':[{tools}]{more}";

    private Task<Answer> AskAsync(string question, string more = "", string tools = Files) => _mesh.PostAsync(Chat, Fields(question, more, tools));

    private Task<Answer> ApproveAsync(Answer asked, bool yes, string? key = null, string mesh = "")
    {
        var (id, arguments) = (asked["mesh.calls.0.id"], JsonValue.Create(asked["mesh.calls.0.arguments"]).ToJsonString());
        var call = $"{{'id':'{id}','type':'function','function':{{'name':'files__write','arguments':{arguments}}}}}";
        return _mesh.PostAsync(Chat, $"'messages':[{{'role':'user','content':'CALL files__write poem;'}},{{'role':'assistant','tool_calls':[{call}]}}],"
            + $"'tools':[{Files}],'mesh':{{'approvals':{{'{id}':{(yes ? "true" : "false")}}}{mesh}}}", key);
    }
}
