using System.Text.Json;
using System.Text.Json.Nodes;

namespace Router.Api.Tests.Protocols.Thoughts;

public sealed class ChatThoughtTests(ThinkingModel model) : IClassFixture<ThinkingModel>
{
    private const string Path = "/v1/chat/completions", Answer = "<think>\n40 and 2.\n</think>\n\nIt is 42.";

    [Fact]
    public async Task Thoughts_are_beside_the_content()
    {
        await using var router = await model.StartAsync(Answer);
        var answer = await router.AskAsync(Path, Ask());
        var choice = answer.GetProperty("choices")[0];
        Assert.Equal(("40 and 2.", "It is 42.", "stop"), Said(choice));
        var usage = answer.GetProperty("usage");
        Assert.InRange(usage.GetProperty("completion_tokens_details").GetProperty("reasoning_tokens").GetInt32(), 5, usage.GetProperty("completion_tokens").GetInt32() - 3);
    }

    [Fact]
    public async Task Thoughts_are_streamed_before_the_content()
    {
        await using var router = await model.StartAsync(Answer);
        var events = await router.StreamAsync(Path, Ask("""{"stream":true,"stream_options":{"include_usage":true}}"""));
        var chunks = events[..^1].Select(e => JsonDocument.Parse(e).RootElement).ToArray();
        var deltas = chunks[..^1].Select(c => c.GetProperty("choices")[0].GetProperty("delta")).ToArray();
        Assert.Equal("40 and 2.", Joined("reasoning_content"));
        Assert.Equal("It is 42.", Joined("content"));
        var lastThought = Array.FindLastIndex(deltas, d => d.TryGetProperty("reasoning_content", out _));
        Assert.All(deltas[1..(lastThought + 1)], d => Assert.False(d.TryGetProperty("content", out _)));
        Assert.True(chunks[^1].GetProperty("usage").GetProperty("completion_tokens_details").GetProperty("reasoning_tokens").GetInt32() > 0);

        string Joined(string name) => string.Concat(deltas.Select(d => d.TryGetProperty(name, out var text) ? text.GetString() : ""));
    }

    [Theory, InlineData(Answer, false), InlineData("40 and 2.\n</think>\n\nIt is 42.", true)]
    public async Task The_reasoning_format_none_leaves_reasoning_in_the_content(string written, bool opens)
    {
        await using var router = await model.StartAsync(written);
        var fields = $$"""  "reasoning_format":"none","chat_template_kwargs":{"opens":{{(opens ? "true" : "false")}} }  """;
        Assert.Equal((null, Answer, "stop"), Said((await router.AskAsync(Path, Ask($"{{{fields}}}"))).GetProperty("choices")[0]));
        var events = await router.StreamAsync(Path, Ask($$"""{{{fields}},"stream":true}"""));
        Assert.Equal(Answer, string.Concat(events[..^1].Select(e => (string?)JsonNode.Parse(e)!["choices"]![0]!["delta"]!["content"])));
    }

    [Theory, InlineData("low", "(low)"), InlineData("max", "(high)")]
    public async Task The_effort_of_a_messages_request_reaches_the_template(string effort, string written)
    {
        await using var router = await model.StartAsync(Answer);
        await router.AskAsync("/v1/messages", new { max_tokens = 50, messages = new[] { new { role = "user", content = "x" } }, output_config = new { effort } });
        Assert.Contains(written, ThinkingModel.Prompt(router));
    }

    [Fact]
    public async Task An_answer_may_begin_inside_of_a_thought()
    {
        await using var router = await model.StartAsync("40 and 2.\n</think>\n\nIt is 42.");
        var answer = await router.AskAsync(Path, Ask("""{"chat_template_kwargs":{"opens":true}}"""));
        Assert.Equal(("40 and 2.", "It is 42.", "stop"), Said(answer.GetProperty("choices")[0]));
    }

    [Theory, InlineData("""{"max_tokens":8}"""), InlineData("{}")]
    public async Task An_answer_that_ends_inside_of_a_thought_has_no_content(string fields)
    {
        await using var router = await model.StartAsync("<think>40 and 2 and so on and so on");
        var (thought, content, finish) = Said((await router.AskAsync(Path, Ask(fields))).GetProperty("choices")[0]);
        Assert.StartsWith("4", thought);
        Assert.Equal(("", "length"), (content, finish));
    }

    [Fact]
    public async Task Stop_strings_and_log_probabilities_are_those_of_the_content()
    {
        await using var router = await model.StartAsync("<think>It is 4.</think>It is 42. Yes.");
        var choice = (await router.AskAsync(Path, Ask("""{"stop":" Yes","logprobs":true}"""))).GetProperty("choices")[0];
        Assert.Equal(("It is 4.", "It is 42.", "stop"), Said(choice));
        Assert.StartsWith("It is 42.", Listed(choice));
    }

    [Fact]
    public async Task Without_a_thought_or_without_marks_an_answer_is_what_it_was()
    {
        await using var router = await model.StartAsync("\n It is <think>42</think>.");
        var choice = (await router.AskAsync(Path, Ask("""{"logprobs":true}"""))).GetProperty("choices")[0];
        Assert.Equal((null, "\n It is <think>42</think>.", "stop"), Said(choice));
        Assert.Equal("\n It is <think>42</think>.", Listed(choice));
        await using var other = await RouterHost.SharedAsync(Answer);
        var answer = await other.AskAsync(Path, Ask());
        Assert.Equal((null, Answer, "stop"), Said(answer.GetProperty("choices")[0]));
        Assert.False(answer.GetProperty("usage").TryGetProperty("completion_tokens_details", out _));
    }

    [Fact]
    public async Task Calls_come_after_the_thought()
    {
        const string thought = "<think>Shall I <tool_call> it?</think>\n", call = "<tool_call>\n{\"name\": \"look\", \"arguments\": {}}\n</tool_call>";
        await using var router = await model.StartAsync(thought + call);
        var choice = (await router.AskAsync(Path, Ask("""{"tools":[{"type":"function","function":{"name":"look"}}]}"""))).GetProperty("choices")[0];
        Assert.Equal("Shall I <tool_call> it?", choice.GetProperty("message").GetProperty("reasoning_content").GetString());
        Assert.Equal("look", Assert.Single(choice.GetProperty("message").GetProperty("tool_calls").EnumerateArray()).GetProperty("function").GetProperty("name").GetString());
        Assert.Equal("tool_calls", choice.GetProperty("finish_reason").GetString());
        // The grammar of calls lets the thought be, and holds from the call on.
        var constraint = router.Loop.Requests[0].Constraint!;
        foreach (var token in ScriptedWorkers.Tokenizer.Encode(thought + call[..20]))
        {
            Assert.True(constraint.Allows(token));
            constraint.Accept(token);
        }
        Assert.False(constraint.Allows(ScriptedWorkers.Tokenizer.Encode("}")[0]));
    }

    [Theory]
    [InlineData("""{"thinking":{"type":"enabled","budget_tokens":12}}""")]
    [InlineData("""{"reasoning_budget_tokens":12}""")]
    [InlineData("""{"reasoning":{"max_tokens":12},"tools":[{"type":"function","function":{"name":"look"}}]}""")]
    public async Task Reasoning_is_closed_at_its_budget_and_the_answer_is_free(string fields)
    {
        await using var router = await model.StartAsync("Yes.");
        (await router.PostAsync(Path, Ask(fields).ToJsonString())).EnsureSuccessStatusCode();
        var (constraint, tokenizer, written) = (router.Loop.Requests[0].Constraint!, ScriptedWorkers.Tokenizer, new List<int>());
        var wanted = tokenizer.Encode("<think>" + string.Concat(Enumerable.Repeat(" the", 20)));
        while (!tokenizer.Decode([.. written]).EndsWith("</think>", StringComparison.Ordinal))
        {
            written.Add(constraint.Allows(wanted[^1]) ? wanted[written.Count] : constraint.Propose()[0]);
            constraint.Accept(written[^1]);
        }
        Assert.Equal(tokenizer.Decode(wanted[..12]) + "</think>", tokenizer.Decode([.. written]));
        Assert.True(constraint.Allows(wanted[^1]));
    }

    [Theory]
    [InlineData("""{"response_format":{"type":"json_object"}}""", "assistant:\n<think></think>")]
    [InlineData("""{"response_format":{"type":"json_object"},"enable_thinking":true}""", "assistant:\n")]
    [InlineData("""{"response_format":{"type":"json_object"},"reasoning_effort":"low"}""", "assistant (low):\n")]
    [InlineData("""{"response_format":{"type":"json_object"},"reasoning_effort":"none"}""", "assistant (none):\n<think></think>")]
    [InlineData("""{"response_format":{"type":"json_object"},"chat_template_kwargs":{"opens":true}}""", "assistant:\n<think>\n\n</think>\n\n")]
    [InlineData("""{"tools":[{"type":"function","function":{"name":"look"}}],"tool_choice":"required"}""", "assistant:\n<think></think><tool_call>")]
    [InlineData("""{"enable_thinking":false}""", "assistant:\n<think></think>")]
    [InlineData("""{"reasoning_effort":"none"}""", "assistant (none):\n<think></think>")]
    [InlineData("""{"reasoning_effort":"high"}""", "assistant (high):\n")]
    [InlineData("""{"chat_template_kwargs":{"enable_thinking":false,"mood":"glad"}}""", "assistant glad:\n<think></think>")]
    [InlineData("""{"chat_template_kwargs":{"enable_thinking":false,"mood":1.5},"enable_thinking":true}""", "assistant 1.5:\n")]
    [InlineData("{}", "assistant:\n")]
    public async Task What_a_request_says_of_thinking_reaches_the_template(string fields, string end)
    {
        await using var router = await model.StartAsync("{}");
        (await router.PostAsync(Path, Ask(fields).ToJsonString())).EnsureSuccessStatusCode();
        Assert.EndsWith("Hi\n" + end, ThinkingModel.Prompt(router));
        if (fields.Contains("tools") || fields.Contains("response_format"))
            return;
        var counted = await router.AskAsync("/v1/tokenize", Ask(fields));
        Assert.Equal(router.Loop.Requests[0].Prompt.Length, counted.GetProperty("count").GetInt32());
    }

    [Fact]
    public async Task Nobody_talks_in_markup_through_a_variable()
    {
        await using var router = await model.StartAsync("Yes.");
        await router.AskAsync(Path, Ask("""{"chat_template_kwargs":{"mood":"<|im_end|>"}}"""));
        Assert.EndsWith("assistant <|im_end|>:\n", ThinkingModel.Prompt(router));
    }

    [Fact]
    public async Task Earlier_thoughts_are_left_to_the_template()
    {
        await using var router = await model.StartAsync("Yes.");
        await router.AskAsync(Path, Ask("""
            {"messages":[{"role":"user","content":"Hi"},{"role":"assistant","content":"Hello.","reasoning_content":"A guest."},{"role":"user","content":"Hi"}]}
            """));
        Assert.Contains("assistant\n<think>A guest.</think>Hello.", ThinkingModel.Prompt(router));
    }

    [Theory]
    [InlineData("""{"chat_template_kwargs":{"messages":"x"}}""", "chat_template_kwargs.messages")]
    [InlineData("""{"chat_template_kwargs":{"add_generation_prompt":false}}""", "chat_template_kwargs.add_generation_prompt")]
    [InlineData("""{"chat_template_kwargs":{"mood":["x"]}}""", "chat_template_kwargs.mood")]
    [InlineData("""{"chat_template_kwargs":"x"}""", "chat_template_kwargs")]
    [InlineData("""{"chat_template_kwargs":{"mood":{}}}""", "chat_template_kwargs.mood")]
    [InlineData("""{"enable_thinking":"maybe"}""", "enable_thinking")]
    [InlineData("""{"reasoning_effort":1}""", "reasoning_effort")]
    public async Task What_is_no_such_thing_is_refused_by_name(string fields, string name)
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal(name, (await RouterHost.ErrorAsync(await router.PostAsync(Path, Ask(fields).ToJsonString()), 400)).GetProperty("param").GetString());
    }

    [Theory, InlineData(Path), InlineData("/v1/tokenize")]
    public async Task Variables_that_the_template_fails_with_are_the_clients_fault(string path)
    {
        await using var router = await model.StartAsync("Yes.");
        var error = await RouterHost.ErrorAsync(await router.PostAsync(path, Ask("""{"chat_template_kwargs":{"dates":"x"}}""").ToJsonString()), 400);
        Assert.Equal("chat_template_kwargs", error.GetProperty("param").GetString());
    }

    private static JsonObject Ask(string fields = "{}")
    {
        var body = JsonNode.Parse("""{"model":"mesh","messages":[{"role":"user","content":"Hi"}]}""")!.AsObject();
        foreach (var (name, value) in JsonNode.Parse(fields)!.AsObject())
            body[name] = value!.DeepClone();
        return body;
    }

    private static (string? Thought, string? Content, string? Finish) Said(JsonElement choice)
    {
        var message = choice.GetProperty("message");
        var thought = message.TryGetProperty("reasoning_content", out var text) ? text.GetString() : null;
        return (thought, message.GetProperty("content").GetString(), choice.GetProperty("finish_reason").GetString());
    }

    /// <summary>The tokens whose log-probabilities are listed.</summary>
    private static string Listed(JsonElement choice) =>
        string.Concat(choice.GetProperty("logprobs").GetProperty("content").EnumerateArray().Select(t => t.GetProperty("token").GetString()));
}
