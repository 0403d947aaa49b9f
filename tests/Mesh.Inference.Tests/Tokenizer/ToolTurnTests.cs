using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Inference.Tests.Gguf;
using Mesh.Inference.Tokenizer;
using Mesh.Templates;

namespace Mesh.Inference.Tests.Tokenizer;

/// <summary>Tools, calls and results in the prompt of templates that know them.</summary>
public sealed class ToolTurnTests
{
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [SkippableFact]
    public void A_real_family_gets_the_tokens_of_its_own_prompt()
    {
        using var tokenizer = ModelTokenizer.Load(TestModels.Family("qwen3moe"));
        var cases = TestModels.FamilyCases().Where(c => (string?)c["template"] == "qwen3-coder" && c["request"]!["tools"] is JsonArray { Count: > 0 });
        var compared = 0;
        foreach (var item in cases)
        {
            var turns = item["request"]!["messages"]!.AsArray().Select(m => Turn(m!.AsObject())).ToArray();
            var tools = item["request"]!["tools"]!.AsArray().Select(t => t!.ToJsonString(Plain));
            Assert.Equal(tokenizer.Encode((string)item["expected"]!, parseSpecial: true), tokenizer.EncodeChat(turns, tools: tools));
            compared++;
        }
        Assert.Equal(2, compared);
    }

    [SkippableTheory, InlineData("qwen3"), InlineData("qwen3moe"), InlineData("llama3.1")]
    public void What_somebody_writes_around_a_call_never_becomes_a_control_token(string model)
    {
        using var tokenizer = ModelTokenizer.Load(TestModels.Family(model));
        string[] marks = model == "llama3.1" ? ["<|eot_id|>", "\\u003c|eot_id|>"] : ["<|im_end|>", "\\u003c|im_end|>"];
        var expected = Prompt("x").Count(tokenizer.EndTokens.Contains);
        foreach (var mark in marks)
        {
            var tokens = Prompt(mark);
            Assert.Equal(expected, tokens.Count(tokenizer.EndTokens.Contains));
            Assert.True(tokenizer.Decode(tokens).Split(marks[0]).Length > 4);
        }

        int[] Prompt(string said) => tokenizer.EncodeChat(
            [
                new("user", "Hi"),
                new("assistant", "") { Calls = [new("id" + said, "look", $$"""{"at":"{{said}}","{{said}}":[{"in":"{{said}}"}]}""")] },
                new("tool", JsonSerializer.Deserialize<string>($"\"{said}\"")!) { CallId = "id" + said },
            ],
            tools:
            [
                $$$$"""
                {"type":"function","function":{"name":"look","description":"{{{{said}}}}",
                 "parameters":{"type":"object","properties":{"at":{"type":"string","description":"{{{{said}}}}"}},"required":["at"]}}}
                """,
            ]);
    }

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("", "qwen3", "\"arguments\": {}"), InlineData("no JSON", "qwen3", "no JSON"), InlineData("{\"a\":\"\\ud800\"}", "qwen3", "ud800")]
    [InlineData("", "qwen3moe", "<function=look>\n</function>"), InlineData("no JSON", "qwen3moe", "no JSON"), InlineData("[1]", "qwen3moe", "[1]")]
    [InlineData("{\"a\":1,\"a\":2}", "qwen3", "{\"a\": 2}")]
    public void Arguments_that_are_no_object_do_not_end_the_conversation(string arguments, string model, string expected)
    {
        using var tokenizer = ModelTokenizer.Load(TestModels.Family(model));
        ChatTurn[] turns = [new("user", "Hi"), new("assistant", "") { Calls = [new("1", "look", arguments)] }, new("tool", "Rain.") { CallId = "1" }];
        Assert.Contains(expected, tokenizer.Decode(tokenizer.EncodeChat(turns)));
    }

    private static ChatTurn Turn(JsonObject message) => new((string)message["role"]!, (string?)message["content"] ?? "")
    {
        CallId = (string?)message["tool_call_id"],
        Calls = [.. (message["tool_calls"] as JsonArray ?? []).Select(c => Call((string)c!["id"]!, c["function"]!))],
    };

    private static ChatCall Call(string id, JsonNode function) => new(id, (string)function["name"]!, Text(function["arguments"]!));

    [Fact]
    public void A_file_may_have_a_template_for_requests_with_tools()
    {
        const string Template = "{% if tools %}{{ tools | tojson }}{% endif %}{% for m in messages %}{{ m.content or '' }}"
            + "{% for c in m.tool_calls or [] %}[CALL]{{ c.function.name }}[WITH]{{ c.function.arguments | tojson }}{% endfor %}{% endfor %}";
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).And("tokenizer.chat_template.tool_use", Template));
        using var tokenizer = ModelTokenizer.Load(file.Path);
        Assert.Equal("[CALL]", tokenizer.Calls?.Before);
        Assert.Equal("[{\"name\": \"look\"}]Hi", tokenizer.Decode(tokenizer.EncodeChat([new("user", "Hi")], tools: ["""{"name":"look"}"""])));
        Assert.Equal("user\nHi\nassistant\n", tokenizer.Decode(tokenizer.EncodeChat([new("user", "Hi")])));
    }

    private static string Text(JsonNode arguments) => arguments is JsonValue text ? (string)text! : arguments.ToJsonString(Plain);
}
