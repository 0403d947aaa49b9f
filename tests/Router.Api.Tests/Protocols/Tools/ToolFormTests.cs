using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Grammar.Tests;
using Mesh.Inference.Tokenizer;
using Mesh.Testing.Models;

namespace Router.Api.Tests.Protocols.Tools;

/// <summary>Calls in the forms that real chat templates teach.</summary>
[Trait("Suite", "Full")]
public sealed class ToolFormTests
{
    private const string Path = "/v1/chat/completions", Forced = """{"tool_choice":"required","max_tokens":250}""";
    private const string Arguments = """{"city": "Köln </tool_call> \"x\"", "days": 3, "exact": true, "note": "two\nlines"}""";

    /// <summary>The form of Ministral 3: nothing follows the arguments.</summary>
    private const string Ministral = "{{ tools or '' }}{% for m in messages %}{{ m.content or '' }}{% for c in m.tool_calls or [] %}"
        + "[TOOL_CALLS]{{ c.function.name }}[ARGS]{{ c.function.arguments | tojson }}{% endfor %}.{% endfor %}";

    private const string Tools = """
        [{"type":"function","function":{"name":"get_weather","description":"The weather.","parameters":{"type":"object",
          "properties":{"city":{"type":"string"},"days":{"type":"integer"},"exact":{"type":["boolean","null"]},"note":{"type":"string","maxLength":12}},
          "required":["city","days"],"additionalProperties":false}}},
         {"type":"function","function":{"name":"get_time","description":"The time.","parameters":{"type":"object","properties":{}}}}]
        """;

    private const string CoderArguments = "<parameter=city>\nKöln </tool_call> \"x\"\n</parameter>\n<parameter=days>\n3\n</parameter>\n"
        + "<parameter=exact>\ntrue\n</parameter>\n<parameter=note>\ntwo\nlines\n</parameter>\n";

    /// <summary>Templates with a call of <see cref="Arguments"/>, and perhaps one without arguments, as their models write them.</summary>
    public static TheoryData<string, string> Calls => new()
    {
        {
            "qwen3",
            $"<tool_call>\n{{\"name\": \"get_weather\", \"arguments\": {Arguments}}}\n</tool_call>\n"
            + "<tool_call>\n{\"name\": \"get_time\", \"arguments\": {}}\n</tool_call>"
        },
        { "mistral-nemo", $"[TOOL_CALLS][{{\"name\": \"get_weather\", \"arguments\": {Arguments}}}, {{\"name\": \"get_time\", \"arguments\": {{}}}}]" },
        {
            "qwen3-coder",
            $"<tool_call>\n<function=get_weather>\n{CoderArguments}</function>\n</tool_call>\n<tool_call>\n<function=get_time>\n</function>\n</tool_call>"
        },
        { "qwen3-coder", $"<function=get_weather>\n{CoderArguments}</function>\n</tool_call>" },
        {
            "deepseek-v3.1",
            $"<｜tool▁calls▁begin｜><｜tool▁call▁begin｜>get_weather<｜tool▁sep｜>{Arguments}<｜tool▁call▁end｜>"
            + "<｜tool▁call▁begin｜>get_time<｜tool▁sep｜>{}<｜tool▁call▁end｜><｜tool▁calls▁end｜>"
        },
        {
            "glm4.6",
            "<tool_call>get_weather\n<arg_key>city</arg_key>\n<arg_value>Köln </tool_call> \"x\"</arg_value>\n"
            + "<arg_key>days</arg_key>\n<arg_value>3</arg_value>\n<arg_key>exact</arg_key>\n<arg_value>true</arg_value>\n"
            + "<arg_key>note</arg_key>\n<arg_value>two\nlines</arg_value>\n</tool_call>\n<tool_call>get_time\n</tool_call>"
        },
        {
            "glm4.7-flash",
            "<tool_call>get_weather<arg_key>city</arg_key><arg_value>Köln </tool_call> \"x\"</arg_value><arg_key>days</arg_key><arg_value>3</arg_value>"
            + "<arg_key>exact</arg_key><arg_value>true</arg_value><arg_key>note</arg_key><arg_value>two\nlines</arg_value></tool_call><tool_call>get_time</tool_call>"
        },
        {
            "gemma4",
            "<|tool_call>call:get_weather{city:<|\"|>Köln </tool_call> \"x\"<|\"|>,days:3,exact:true,note:<|\"|>two\nlines<|\"|>}<tool_call|>"
            + "<|tool_call>call:get_time{}<tool_call|>"
        },
        { "lfm2.5-8b", "<|tool_call_start|>[get_weather(city='Köln </tool_call> \"x\"', days=3, exact=True, note='two\nlines'), get_time()]<|tool_call_end|>" },
        { "lfm2.5", """<|tool_call_start|>[get_weather(city="Köln </tool_call> \"x\"", days=3, exact=true, note="two\nlines"), get_time()]<|tool_call_end|>""" },
        { "nemotron3-nano", $"<tool_call>\n<function=get_weather>\n{CoderArguments}</function>\n</tool_call>" },
        { Ministral, $"[TOOL_CALLS]get_weather[ARGS]{Arguments}[TOOL_CALLS]get_time[ARGS]{{}}" },
        { "gpt-oss", $"<|channel|>commentary to=functions.get_weather <|constrain|>json<|message|>{Arguments}" },
        { "gpt-oss", $" to=functions.get_weather<|channel|>commentary json<|message|>{Arguments}" },
        { "llama3.1", $"{{\"name\": \"get_weather\", \"parameters\": {Arguments}}}" },
        { "llama3.1", $"{{\"type\": \"function\", \"name\": \"get_weather\", \"parameters\": {Arguments}}}" },
    };

    [SkippableTheory, MemberData(nameof(Calls))]
    public async Task Calls_are_read_whole_and_streamed(string template, string written)
    {
        using var model = Model(template);
        var text = written[0] is '{' or ' ' ? "" : "Let me see. ";
        foreach (var tokens in new[] { model.Tokenizer.Encode(text + written, parseSpecial: true), Pieces(model.Tokenizer, text + written) })
        {
            await using var router = await RouterHost.StartAsync(model.Experts, new ScriptedLoop { Tokens = tokens });
            var choice = (await router.AskAsync(Path, Ask())).GetProperty("choices")[0];
            Assert.Equal("tool_calls", choice.GetProperty("finish_reason").GetString());
            Assert.Equal(text, choice.GetProperty("message").GetProperty("content").GetString() ?? "");
            Check(written, choice.GetProperty("message").GetProperty("tool_calls").EnumerateArray().Select(c => new[] { c }));

            var events = (await router.StreamAsync(Path, Ask("""{"stream":true}""")))[..^1];
            var deltas = events.Select(e => JsonDocument.Parse(e).RootElement.GetProperty("choices")[0].GetProperty("delta")).ToArray();
            Assert.Equal(text, string.Concat(deltas.Select(d => d.TryGetProperty("content", out var said) ? said.GetString() : "")));
            var news = deltas.SelectMany(d => d.TryGetProperty("tool_calls", out var calls) ? calls.EnumerateArray().ToArray() : []);
            Check(written, news.GroupBy(c => c.GetProperty("index").GetInt32()));
        }
    }

    [SkippableTheory]
    [InlineData("qwen3", "<think>\nHm.\n</think>\n\n", "<tool_call>\n{\"name\": \"get_time\", \"arguments\": {}}\n</tool_call>")]
    [InlineData("gemma4", "<|channel>thought\nHm.\n<channel|>", "<|tool_call>call:get_time{}<tool_call|>")]
    [InlineData("glm4.7-flash", "Hm.</think>", "<tool_call>get_time</tool_call>")]
    [InlineData("lfm2.5-8b", "<think>Hm.</think>", "<|tool_call_start|>[get_time()]<|tool_call_end|>")]
    [InlineData("nemotron3-nano", "Hm.\n</think>\n", "<tool_call>\n<function=get_time>\n</function>\n</tool_call>")]
    [InlineData("qwen3.5", "Hm.\n</think>\n\n", "<tool_call>\n<function=get_time>\n</function>\n</tool_call>")]
    [InlineData("nemotron-nano2", "Hm.\n</think>\n\n", "<TOOLCALL>[{\"name\": \"get_time\", \"arguments\": {}}]</TOOLCALL>")]
    [InlineData("deepseek-v3.1", "<think>Hm.</think>", "<｜tool▁calls▁begin｜><｜tool▁call▁begin｜>get_time<｜tool▁sep｜>{}<｜tool▁call▁end｜><｜tool▁calls▁end｜>")]
    [InlineData(
        "gpt-oss", "<|channel|>analysis<|message|>Hm.<|end|><|start|>assistant",
        "<|channel|>commentary to=functions.get_time <|constrain|>json<|message|>{}")]
    [InlineData("gpt-oss", "<|channel|>analysis<|message|>Hm.<|end|><|start|>assistant", " to=functions.get_time<|channel|>commentary json<|message|>{}")]
    [InlineData(
        "gpt-oss", "<|channel|>analysis<|message|>Hm.<|end|><|start|>assistant<|channel|>commentary<|message|>",
        "I look.<|end|><|start|>assistant<|channel|>commentary to=functions.get_time <|constrain|>json<|message|>{}")]
    public async Task A_call_may_come_behind_a_thought(string template, string thought, string written)
    {
        using var model = Model(template);
        var tokens = model.Tokenizer.Encode(thought + written, parseSpecial: true);
        await using var router = await RouterHost.StartAsync(model.Experts, new ScriptedLoop { Tokens = tokens });
        var message = (await router.AskAsync(Path, Ask("""{"enable_thinking":true}"""))).GetProperty("choices")[0].GetProperty("message");
        Assert.Equal("Hm.", message.GetProperty("reasoning_content").GetString());
        Assert.Equal(written.StartsWith("I look.", StringComparison.Ordinal) ? "I look." : null, message.GetProperty("content").GetString());
        Assert.Equal("get_time", Assert.Single(message.GetProperty("tool_calls").EnumerateArray()).GetProperty("function").GetProperty("name").GetString());
        var constraint = router.Loop.Requests.Single().Constraint!;
        foreach (var token in tokens)
        {
            Assert.True(constraint.Allows(token), model.Tokenizer.Decode([token]));
            constraint.Accept(token);
        }
        Assert.Contains(model.Tokenizer.EndTokens, constraint.Allows);
        Assert.False(constraint.Allows(model.Tokenizer.Encode("x")[0]));
    }

    [SkippableTheory, MemberData(nameof(Calls))]
    public async Task A_free_call_is_held_to_its_form(string template, string written)
    {
        using var model = Model(template);
        await using var router = await RouterHost.StartAsync(model.Experts);
        await router.AskAsync(Path, Ask());
        var constraint = router.Loop.Requests.Single().Constraint!;
        foreach (var token in model.Tokenizer.Encode(written, parseSpecial: true))
        {
            Assert.True(constraint.Allows(token), model.Tokenizer.Decode([token]));
            constraint.Accept(token);
        }
        Assert.Contains(model.Tokenizer.EndTokens, constraint.Allows);
        Assert.False(constraint.Allows(model.Tokenizer.Encode("x")[0]));
    }

    [SkippableTheory, MemberData(nameof(Calls))]
    public async Task A_forced_call_of_a_model_that_knows_nothing_can_be_read(string template, string written)
    {
        using var model = Model(template);
        await using var router = await RouterHost.StartAsync(model.Experts);
        for (var seed = 0; seed < 3; seed++)
        {
            router.Loop.Tokens = null;
            await router.AskAsync(Path, Ask(Forced));
            router.Loop.Tokens = RandomWalk.Tokens(router.Loop.Requests[^1].Constraint!, 250, new(seed), model.Tokenizer, written);
            var message = (await router.AskAsync(Path, Ask(Forced))).GetProperty("choices")[0].GetProperty("message");
            Assert.Equal(JsonValueKind.Null, message.GetProperty("content").ValueKind);
            foreach (var function in message.GetProperty("tool_calls").EnumerateArray().Select(c => c.GetProperty("function")))
            {
                var known = JsonNode.Parse(Tools)!.AsArray().Select(t => t!["function"]!);
                var schema = known.Single(f => (string?)f["name"] == function.GetProperty("name").GetString())["parameters"]!;
                Assert.True(Grammar.Validator(schema.ToJsonString()).Fits(function.GetProperty("arguments").GetString()!), function.GetRawText());
            }
        }
    }

    [SkippableTheory, MemberData(nameof(Calls))]
    public async Task A_second_call_is_refused_where_the_client_takes_one(string template, string written)
    {
        using var model = Model(template);
        await using var router = await RouterHost.StartAsync(model.Experts);
        await router.AskAsync(Path, Ask("""{"parallel_tool_calls":false}"""));
        var constraint = router.Loop.Requests.Single().Constraint!;
        var isAllowed = Pieces(model.Tokenizer, written).All(token =>
        {
            var allows = constraint.Allows(token);
            constraint.Accept(token);
            return allows;
        });
        Assert.Equal(!written.Contains("get_time"), isAllowed);
    }

    /// <param name="pieces">Of each call.</param>
    private static void Check(string written, IEnumerable<IEnumerable<JsonElement>> pieces)
    {
        var functions = pieces.Select(call => call.Select(piece => piece.GetProperty("function")).ToArray());
        var calls = functions.Select(f => (Name: f[0].GetProperty("name").GetString(), Arguments: Joined(f))).ToArray();
        Assert.Equal(written.Contains("get_time") ? ["get_weather", "get_time"] : ["get_weather"], calls.Select(c => c.Name));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Arguments), JsonNode.Parse(calls[0].Arguments)), calls[0].Arguments);
        Assert.All(calls[1..], call => Assert.Equal("{}", call.Arguments));

        static string Joined(JsonElement[] function) => string.Concat(function.Select(piece => piece.GetProperty("arguments").GetString()));
    }

    private static readonly string[] Controls =
    [
        "[TOOL_CALLS]", "<｜tool▁calls▁begin｜>", "<｜tool▁call▁begin｜>", "<｜tool▁sep｜>", "<｜tool▁call▁end｜>", "<｜tool▁calls▁end｜>",
        "<|start|>", "<|end|>", "<|channel|>", "<|constrain|>", "<|message|>", "<|call|>", "<|return|>", "<|tool_call_start|>", "<|tool_call_end|>", "[ARGS]",
    ];

    /// <summary>DeepSeek's own template tells nothing of tools; others for the same model do.</summary>
    private static TemplateModel Model(string template) =>
        new((template == "deepseek-v3.1" ? "{% if tools %}{{ tools | tojson }}{% endif %}" : "") + (template == Ministral ? template : SharedTemplates.Read(template)), Controls);

    /// <summary>A letter a token, control tokens aside.</summary>
    private static int[] Pieces(ModelTokenizer tokenizer, string text) =>
    [
        .. Regex.Split(text, $"({string.Join('|', Controls.Select(Regex.Escape))})").SelectMany(part =>
            Controls.Contains(part) ? tokenizer.Encode(part, parseSpecial: true) : part.EnumerateRunes().SelectMany(r => tokenizer.Encode(r.ToString()))),
    ];

    private static JsonObject Ask(string fields = "{}")
    {
        var request = JsonNode.Parse("""{"model":"mesh","enable_thinking":false,"messages":[{"role":"user","content":"Weather?"}]}""")!.AsObject();
        request["tools"] = JsonNode.Parse(Tools);
        foreach (var (name, value) in JsonNode.Parse(fields)!.AsObject())
            request[name] = value?.DeepClone();
        return request;
    }
}
