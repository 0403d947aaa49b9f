using System.Text.Json;
using Mesh.Contracts.Requests;
using Router.Api.Tests.Protocols.Thoughts;

namespace Router.Api.Tests.Protocols.Ollama;

public sealed class OllamaAnswerTests(ThinkingModel thinking) : IClassFixture<ThinkingModel>
{
    private const string Hi = "'model':'mesh:latest','messages':[{'role':'user','content':'Hi'}]";
    private const string Tools = "'tools':[{'type':'function','function':{'name':'add','parameters':{'type':'object'}}}]";

    [Fact]
    public async Task A_chat_is_streamed_by_default_and_only_its_last_line_has_the_counts()
    {
        await using var router = await RouterHost.SharedAsync();
        using var response = await router.Client.CurlAsync("chat", $"{{{Hi}}}");
        Assert.Equal("application/x-ndjson", response.Content.Headers.ContentType!.MediaType);
        Assert.Equal(["derived"], response.Headers.GetValues("x-mesh-label"));
        var lines = await router.Client.LinesAsync("chat", $"{{{Hi}}}");
        Assert.Equal(router.Loop.Answer, string.Concat(lines.Select(line => line.Text("message/content"))));
        Assert.All(lines[..^1], line => Assert.Equal(["model", "created_at", "message", "done"], line.EnumerateObject().Select(field => field.Name)));
        Assert.Equal(("mesh:latest", "True", "stop"), (lines[^1].Text("model"), lines[^1].Text("done"), lines[^1].Text("done_reason")));
        Assert.Equal(router.Loop.Requests[0].Prompt.Length, lines[^1].GetProperty("prompt_eval_count").GetInt32());
        Assert.All(["total_duration", "load_duration", "prompt_eval_duration", "eval_duration", "eval_count"], name => Assert.True(lines[^1].GetProperty(name).GetInt64() > 0));
    }

    [Fact]
    public async Task Options_are_applied_clamped_or_ignored()
    {
        await using var router = await RouterHost.SharedAsync();
        var cut = await router.Client.OneAsync("chat",
            $"{{{Hi},'stream':false,'logprobs':true,'top_logprobs':2,'options':{{'num_predict':2,'seed':7,'temperature':5,'num_ctx':1e9,'mirostat':2,'odd':[]}}}}");
        Assert.Equal(("length", "2"), (cut.Text("done_reason"), cut.Text("eval_count")));
        Assert.Equal([2, 2], cut.GetProperty("logprobs").EnumerateArray().Select(token => token.GetProperty("top_logprobs").GetArrayLength()));
        Assert.Equal((7L, 5f, 40), (router.Loop.Requests[0].Sampling.Seed!.Value, router.Loop.Requests[0].Sampling.Temperature, router.Loop.Requests[0].Sampling.TopK));
        var stopped = await router.Client.OneAsync("chat", $"{{{Hi},'stream':false,'options':{{'num_predict':-1,'stop':['','a1','a2','a3','a4',',']}}}}");
        Assert.Equal(("Hello there", "stop"), (stopped.Text("message/content"), stopped.Text("done_reason")));
    }

    [Theory, InlineData("true"), InlineData("false")]
    public async Task A_call_comes_whole_on_one_line_and_one_that_was_cut_does_not_come(string stream)
    {
        await using var router = await thinking.StartAsync("<tool_call>\n{\"name\": \"add\", \"arguments\": {\n\"a\": 17\n}}\n</tool_call>");
        var lines = await router.Client.LinesAsync("chat", $"{{{Hi},{Tools},'stream':{stream}}}");
        var call = lines.Single(line => line.Text("message/tool_calls") != "").GetProperty("message").GetProperty("tool_calls")[0];
        Assert.Equal(("add", "17", "stop"), (call.Text("function/name"), call.Text("function/arguments/a"), lines[^1].Text("done_reason")));
        var most = ScriptedWorkers.Tokenizer.Encode(router.Loop.Answer[..router.Loop.Answer.IndexOf("17", StringComparison.Ordinal)]).Length;
        Assert.All(await router.Client.LinesAsync("chat", $"{{{Hi},{Tools},'stream':{stream},'options':{{'num_predict':{most}}}}}"),
            line => Assert.Equal("", line.Text("message/tool_calls")));
    }

    [Fact]
    public void Results_find_their_calls_by_the_name_of_the_tool()
    {
        var turns = Router.Api.Protocols.Ollama.OllamaMessages.Read(new(JsonElement.Parse("""
            {"messages":[{"role":"assistant","tool_calls":[{"function":{"name":"a","arguments":{"x":null}}},{"function":{"name":"b"}}]},
            {"role":"tool","tool_name":"b","content":"2"},{"role":"Tool","content":"1"}]}
            """)));
        Assert.Equal(["""{"x":null}""", "{}"], turns[0].Calls.Select(call => call.Arguments));
        Assert.Equal(turns[0].Calls.Select(call => call.Id).Reverse(), turns.Skip(1).Select(turn => turn.CallId));
    }

    [Fact]
    public async Task Reasoning_comes_as_thinking_and_think_reaches_the_template()
    {
        await using var router = await thinking.StartAsync("<think>\n40 and 2.\n</think>\n\nIt is 42.");
        var chat = await router.Client.OneAsync("chat", $"{{{Hi},'stream':false,'think':'low'}}");
        Assert.Equal(("40 and 2.", "It is 42."), (chat.Text("message/thinking"), chat.Text("message/content")));
        Assert.Contains("(low)", ThinkingModel.Prompt(router));
        Assert.Equal("40 and 2.", string.Concat((await router.Client.LinesAsync("generate", "{'model':'mesh','prompt':'Hi'}")).Select(line => line.Text("thinking"))));
        await router.Client.LinesAsync("chat", $"{{{Hi},'think':false}}");
        Assert.Contains("<think></think>", ThinkingModel.Prompt(router));
        Assert.Equal("""["completion","thinking"]""", (await router.Client.OneAsync("show", "{'name':'alpha'}")).Text("capabilities"));
    }

    [Theory, InlineData("true"), InlineData("false")]
    public async Task Generate_continues_from_its_context_and_raw_has_none(string stream)
    {
        await using var router = await RouterHost.SharedAsync();
        var first = (await router.Client.LinesAsync("generate", $"{{'model':'mesh','system':'Be brief.','prompt':'One','stream':{stream}}}"))[^1];
        Assert.Equal([.. router.Loop.Requests[0].Prompt.ToArray(), .. ScriptedWorkers.Tokenizer.Encode(router.Loop.Answer)], first.GetProperty("context").Deserialize<int[]>()!);
        Assert.Equal("", first.Text("logprobs"));
        await router.Client.LinesAsync("generate", $"{{'model':'mesh','prompt':'Two','context':{first.Text("context")}}}");
        Assert.Matches("(?s)Be brief.*One.*dear friend.*Two", ThinkingModel.Prompt(router));
        await router.Client.LinesAsync("generate", $"{{'model':'mesh','prompt':'Two','context':[{string.Join(',', Enumerable.Repeat(300, 2000))}]}}");
        Assert.InRange(router.Loop.Requests[^1].Prompt.Length, 256, 511);
        Assert.Equal("", (await router.Client.LinesAsync("generate", "{'model':'mesh','prompt':'Three','raw':true}"))[^1].Text("context"));
        Assert.Equal("Three", ThinkingModel.Prompt(router));
    }

    [Fact]
    public async Task The_oldest_turns_are_dropped_and_a_last_answer_is_continued()
    {
        await using var router = await RouterHost.SharedAsync();
        var old = string.Concat(Enumerable.Range(0, 60).Select(i => $"{{'role':'user','content':'Question {i}.'}},{{'role':'assistant','content':'Answer.'}},"));
        var messages = $"'model':'mesh','messages':[{{'role':'system','content':'Be brief.'}},{old}{{'role':'user','content':'Last'}},{{'role':'assistant','content':'Well,'}}]";
        await router.Client.LinesAsync("chat", $"{{{messages}}}");
        Assert.Matches(@"(?s)Be brief\.\s*user\s*Question [1-9].*Last.*Well,\z", ThinkingModel.Prompt(router));
        await router.Client.LinesAsync("chat", $"{{{messages},'truncate':false}}");
        Assert.Contains("Question 0.", ThinkingModel.Prompt(router));
    }

    [Fact]
    public async Task A_failure_or_a_halt_in_mid_stream_is_the_last_line()
    {
        await using var router = await RouterHost.StartAsync(loop: new() { Before = (i, _) => i == 2 ? throw ApiErrors.NoExperts("Gone.") : Task.CompletedTask });
        Assert.Equal("""{"error":"Gone."}""", (await router.Client.LinesAsync("chat", $"{{{Hi}}}"))[^1].GetRawText());
        router.Loop.Before = (i, token) => i == 2 ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask;
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/chat") { Content = new StringContent($"{{{Hi}}}".Replace('\'', '"')) };
        using var response = await router.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await router.Node.HaltAsync("halt", default);
        Assert.Contains("halted", JsonElement.Parse((await response.Content.ReadAsStringAsync()).TrimEnd().Split('\n')[^1]).Text("error"));
        foreach (var (route, body) in new[] { ("chat", Hi), ("generate", "'model':'mesh'"), ("generate", "'model':'mesh','keep_alive':0"), ("pull", "'model':'hf.co/a/b'") })
            Assert.Contains("halted", await router.Client.CurlAsync(route, $"{{{body}}}").RefusalAsync(503));
    }

    [Fact]
    public async Task Wrong_requests_are_refused_in_Ollamas_form()
    {
        await using var router = await RouterHost.SharedAsync();
        (string Route, string Body, int Status, string Message)[] wrong =
        [
            ("chat", "{}", 400, "model is required"), ("chat", "{", 400, "JSON"), ("show", "{'model':'x'}", 404, "model 'x' not found"),
            ("chat", $"{{{Hi},'keep_alive':'soon'}}", 400, "keep_alive"), ("chat", $"{{{Hi},'think':true}}", 400, "does not support thinking"),
            ("chat", $"{{{Hi},'think':'a lot'}}", 400, "think"), ("chat", $"{{{Hi},'format':'yaml'}}", 400, "format"),
            ("chat", $"{{{Hi},'options':{{'seed':'7'}}}}", 400, "options.seed"), ("chat", $"{{{Hi},'top_logprobs':21}}", 400, "top_logprobs"),
            ("chat", "{'model':'mesh','messages':[{'role':'user','images':['AA==']}]}", 400, "images are not supported"),
            ("chat", "{'model':'mesh','messages':[{'role':'user','content':'Hi','mesh':{'label':'quarantined'}}]}", 400, "blocked text"),
            ("generate", "{'model':'mesh','prompt':'a','suffix':'b'}", 400, "does not support insert"),
            ("generate", "{'model':'mesh','prompt':'a','raw':true,'system':'b'}", 400, "raw mode"), ("generate", "{'model':'mesh','prompt':'a','context':[-1]}", 400, "context[0]"),
            ("embed", "{'model':'mesh','input':[1]}", 400, "input[0]"), ("pull", "{'model':'hf.co/a/b c'}", 400, "invalid model name"),
            ("pull", "{'model':'llama3','stream':false}", 404, "hf.co/OWNER/REPO"), ("push", "{}", 400, "not supported"),
            ("tags", "{}", 405, "GET"), ("none", "{}", 404, "/api/none"),
        ];
        foreach (var (route, body, status, message) in wrong)
            Assert.Contains(message, await router.Client.CurlAsync(route, body).RefusalAsync(status));
    }
}
