using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Testing.Models;

namespace Router.Api.Tests.Protocols.Thoughts;

/// <summary>Reasoning in the chat templates of today's families.</summary>
[Trait("Tier", "Full")]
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

    private static TemplateModel Model(string template) =>
        new(template == Muse ? template : SharedTemplates.Read(template), "<|start|>", "<|end|>", "<|channel|>", "<|message|>", "<|eom|>");

    private static JsonObject Ask(string field = "user", JsonNode? value = null)
    {
        var request = JsonNode.Parse("""{"model":"mesh","messages":[{"role":"user","content":"Well?"}]}""")!.AsObject();
        request[field] = value;
        return request;
    }
}
