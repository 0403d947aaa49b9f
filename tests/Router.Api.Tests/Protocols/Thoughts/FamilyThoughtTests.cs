using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Grammar.Tests;
using Mesh.Testing.Models;

namespace Router.Api.Tests.Protocols.Thoughts;

/// <summary>Reasoning in the chat templates of today's families.</summary>
[Trait("Suite", "Full")]
public sealed class FamilyThoughtTests
{
    private const string Path = "/v1/chat/completions";

    /// <summary>The form of Muse Glimmer: each message names who it is for.</summary>
    private const string Muse = "{% for m in messages %}{% if m.reasoning_content %}<|start|>assistant to=self<|message|>{{ m.reasoning_content }}<|eom|>{% endif %}"
        + "<|start|>{{ m.role }}<|message|>{{ m.content }}<|eot|>{% endfor %}{% if add_generation_prompt %}<|start|>assistant{% endif %}";

    /// <summary>A template, what its model writes before the answer, and how a prompt ends that allows no reasoning.</summary>
    public static TheoryData<string, string, string> Families => new()
    {
        { "gemma4", "<|channel>thought\nHm.\n<channel|>", "<|channel>thought\n<channel|>" },
        { "glm4.7-flash", "Hm.</think>", "<|assistant|></think>" },
        { "lfm2.5-8b", "<think>Hm.</think>\n", "assistant\n" },
        { "nemotron3-nano", "Hm.\n</think>\n", "<think></think>" },
        { "qwen3", "<think>\nHm.\n</think>\n\n", "</think>\n\n" },
        { "qwen3.5", "Hm.\n</think>\n\n", "</think>\n\n" },
        { "gpt-oss", "<|channel|>analysis<|message|>Hm.<|end|><|start|>assistant<|channel|>final<|message|>", "assistant<|channel|>final<|message|>" },
        { Muse, " to=self<|message|>Hm.<|eom|><|start|>assistant to=user<|message|>", "assistant to=user<|message|>" },
    };

    public static IEnumerable<object[]> Thoughts => Families.Select(family => family[..2]);

    [SkippableTheory, MemberData(nameof(Families))]
    public async Task Reasoning_is_apart_from_the_answer_and_closed_before_a_schema(string template, string thought, string closed)
    {
        using var model = Model(template);
        await using var router = await RouterHost.StartAsync(model.Experts, new ScriptedLoop { Tokens = model.Tokenizer.Encode(thought + "Yes.", parseSpecial: true) });
        var message = (await router.AskAsync(Path, Ask())).GetProperty("choices")[0].GetProperty("message");
        Assert.Equal(("Hm.", "Yes."), (Text(message, "reasoning_content"), Text(message, "content")));

        var events = (await router.StreamAsync(Path, Ask("stream", true)))[..^1];
        var deltas = events.Select(e => JsonElement.Parse(e).GetProperty("choices")[0].GetProperty("delta")).ToArray();
        Assert.Equal(("Hm.", "Yes."), (string.Concat(deltas.Select(d => Text(d, "reasoning_content"))), string.Concat(deltas.Select(d => Text(d, "content")))));

        router.Loop.Tokens = model.Tokenizer.Encode("{}");
        message = (await router.AskAsync(Path, Ask("json_schema", new JsonObject { ["type"] = "object" }))).GetProperty("choices")[0].GetProperty("message");
        Assert.Equal((null, "{}"), (Text(message, "reasoning_content"), Text(message, "content")));
        Assert.EndsWith(closed, model.Tokenizer.DecodeWhole(router.Loop.Requests[^1].Prompt.Span));
    }

    [SkippableTheory, MemberData(nameof(Thoughts))]
    public async Task Reasoning_that_is_asked_for_comes_before_a_schema_or_a_forced_call_and_leaves_room_for_them(string template, string thought)
    {
        const int MaxTokens = 200;
        const string Schema = """{"type":"object","properties":{"sum":{"type":"integer"}},"required":["sum"],"additionalProperties":false}""";
        using var model = Model(template);
        await using var router = await RouterHost.StartAsync(model.Experts);
        var (tokenizer, tools) = (model.Tokenizer, $$"""[{"type":"function","function":{"name":"add","parameters":{{Schema}} } }]""");
        foreach (var form in new[] { $"\"json_schema\":{Schema}", $"\"tools\":{tools},\"tool_choice\":\"required\"", $"\"tools\":{tools},\"json_schema\":{Schema}" })
            // The model ends its reasoning itself, or never does, or writes what it likes from the start.
            foreach (var (seed, begun) in new[] { thought, thought[..(thought.IndexOf("Hm.", StringComparison.Ordinal) + 3)], "" }.Index())
            {
                var request = JsonNode.Parse($$"""{"messages":[{"role":"user","content":"Well?"}],"enable_thinking":true,"max_tokens":{{MaxTokens}},{{form}}}""")!;
                var opening = form.Contains("tools") && begun.EndsWith("<|channel|>final<|message|>", StringComparison.Ordinal) ? begun[..begun.LastIndexOf("<|channel|>")] : begun;
                router.Loop.Tokens = null;
                await router.AskAsync(Path, request);
                var (constraint, first) = (router.Loop.Requests[^1].Constraint!, tokenizer.Encode(opening, parseSpecial: true));
                foreach (var token in first)
                {
                    Assert.True(constraint.Allows(token), $"{tokenizer.DecodeWhole([token])} in {opening}");
                    constraint.Accept(token);
                }
                router.Loop.Tokens = [.. first, .. RandomWalk.Tokens(constraint, MaxTokens - first.Length, new(seed), tokenizer, form)];
                var message = (await router.AskAsync(Path, request)).GetProperty("choices")[0].GetProperty("message");
                var json = message.TryGetProperty("tool_calls", out var calls) ? Text(calls[0].GetProperty("function"), "arguments") : Text(message, "content");
                Assert.True(JsonNode.Parse(json!)!["sum"] is JsonValue, message.GetRawText());
                Assert.StartsWith(begun.Length > 0 ? "Hm." : "", Text(message, "reasoning_content") ?? "");
            }
    }

    [SkippableFact]
    public async Task Gemma_4_thinks_unless_it_is_told_not_to()
    {
        using var model = Model("gemma4");
        await using var router = await RouterHost.StartAsync(model.Experts);
        await router.AskAsync(Path, Ask());
        await router.AskAsync("/api/chat", Ask("stream", false));
        await router.AskAsync(Path, Ask("enable_thinking", false));
        Assert.Equal([true, true, false], router.Loop.Requests.Select(request => model.Tokenizer.DecodeWhole(request.Prompt.Span).Contains("<|think|>")));
    }

    private static string? Text(JsonElement message, string name) => message.TryGetProperty(name, out var text) ? text.GetString() : null;

    /// <summary>Beside the last two, llama.cpp no longer takes <c>&lt;|end|&gt;</c> for the end of an answer.</summary>
    private static TemplateModel Model(string template) =>
        new(template == Muse ? template : SharedTemplates.Read(template), "<|start|>", "<|end|>", "<|channel|>", "<|message|>", "<|eom|>", "<|return|>", "<|call|>");

    private static JsonObject Ask(string field = "user", JsonNode? value = null)
    {
        var request = JsonNode.Parse("""{"model":"mesh","messages":[{"role":"user","content":"Well?"}]}""")!.AsObject();
        request[field] = value;
        return request;
    }
}
