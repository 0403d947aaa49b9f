using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Mesh.Templates;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Chat.Tests;

/// <summary>Conversations as coding agents send them, in the templates of real model families.</summary>
public sealed class TemplateFitTests
{
    private const string Look = """{"type":"object","properties":{"city":{"type":"string","description":"Where."}},"required":["city"]}""";

    /// <summary>A letter for each message: system, user, assistant, a call, and its result.</summary>
    private static readonly string[] Shapes =
        ["s", "su", "ssu", "ssuu", "us", "sus", "suasu", "uasu", "usau", "suas", "sau", "suct", "sucts", "suctsu", "sucst", "ssuuctctasu", "uctu"];

    [SkippableFact, Trait("Suite", "Full")]
    public void Every_template_shows_every_system_message_and_fails_on_nothing()
    {
        var random = new Random(45);
        string[] parts = ["s", "s", "u", "u", "a", "ct"];
        string[] shapes = [.. Shapes, .. Enumerable.Range(0, 30).Select(_ => string.Concat(random.GetItems(parts, random.Next(1, 8))) + "su")];
        var faults = new List<string>();
        foreach (var file in SharedTemplates.Files())
        {
            using var tokenizer = Load(File.ReadAllText(file));
            foreach (var shape in shapes)
                foreach (var tools in new[] { null, ToolsWith(Look) })
                    if (Fault(tokenizer, shape, tools) is { } fault)
                        faults.Add($"{Path.GetFileName(file)}, {shape}, {(tools is null ? "no " : "")}tools: {fault}");
        }
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public void Every_template_takes_the_schemas_that_other_programs_write()
    {
        string[] schemas =
        [
            "{}", "true", """{"type":"object"}""", """{"properties":{"a":true,"b":{},"c":null}}""", """{"properties":{"a":{"type":["string","null"],"enum":["x",null,3]}}}""",
            """{"properties":{"a":{"type":"array"},"b":{"type":"array","items":[{"type":"string"}]},"c":{"type":"array","items":true}}}""",
            """{"properties":{"a":{"$ref":"#/$defs/a","default":3,"enum":[3]},"b":{"anyOf":[{"type":"string"},{"type":"null"}],"default":null}},"$defs":{"a":{"type":"integer"}}}""",
            """{"properties":{"a":{"oneOf":[{"const":1},{"type":"object"}],"default":1,"description":null},"type":{"type":"object","required":true}},"required":null}""",
            """{"properties":[],"required":"a"}""",
        ];
        var faults = new List<string>();
        foreach (var file in SharedTemplates.Files())
        {
            using var tokenizer = Load(File.ReadAllText(file));
            faults.AddRange(schemas.Select(schema => Fault(tokenizer, "suct", ToolsWith(schema)) is { } fault ? $"{Path.GetFileName(file)}, {schema}: {fault}" : null)
                .OfType<string>());
        }
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [SkippableTheory, InlineData("qwen3.5"), InlineData("gpt-oss"), InlineData("gemma3")]
    public void A_later_system_message_leaves_the_start_of_the_prompt_as_it_was(string template)
    {
        using var tokenizer = Load(SharedTemplates.Read(template));
        var before = Write(tokenizer, Turns("ssusau"), null);
        var after = Write(tokenizer, Turns("ssusauasu"), null);
        Assert.StartsWith(before[..before.IndexOf("u5.", StringComparison.Ordinal)], after);
        Assert.Contains("s7.\n\nu8.", after);
    }

    [SkippableFact]
    public void A_system_message_behind_a_result_joins_it_so_that_reasoning_and_the_start_of_the_prompt_stay()
    {
        using var tokenizer = Load(SharedTemplates.Read("qwen3.5"));
        ChatTurn[] turns = [.. Turns("suctscts").Select((turn, i) => turn.Calls.Count > 0 ? turn with { Thoughts = $"r{i}." } : turn)];
        var after = Write(tokenizer, turns, ToolsWith(Look));
        Assert.StartsWith(Write(tokenizer, turns[..5], ToolsWith(Look)) + "r5.", after);
        Assert.Matches(@"(?s)r2\..*t3\.\n\ns4\.\n</tool_response>", after);
    }

    [SkippableFact]
    public void A_template_that_takes_a_later_system_message_gets_it_as_one()
    {
        using var tokenizer = Load(SharedTemplates.Read("qwen2.5"));
        Assert.Contains("<|im_start|>system\ns3.<|im_end|>", Write(tokenizer, Turns("suasu"), null));
    }

    [SkippableFact]
    public void A_call_without_content_stays_a_call_in_a_template_that_reads_the_content()
    {
        var template = ChatTemplate.Parse(SharedTemplates.Read("qwq"), "", "");
        var request = """
            {"messages":[{"role":"user","content":"Weather?"},
              {"role":"assistant","content":null,"tool_calls":[{"id":"1","type":"function","function":{"name":"look","arguments":"{}"}}]},
              {"role":"tool","tool_call_id":"1","content":"Rain."}]}
            """;
        Assert.Contains("{\"name\": \"look\"", template.Render(System.Text.Json.Nodes.JsonNode.Parse(request)!.AsObject(), DateTimeOffset.UnixEpoch));
    }

    [Theory, InlineData("{{ messages[0].content.nothing() }}"), InlineData("{% if %}")]
    public void A_template_that_fails_is_the_fault_of_the_messages(string template)
    {
        using var tokenizer = Load(template);
        var error = Assert.Throws<ApiException>(() => Write(tokenizer, Turns("u"), null));
        Assert.Equal((ErrorKind.Invalid, "messages", "chat_template_failed"), (error.Kind, error.Parameter, error.Code));
    }

    [Fact]
    public void The_memory_that_a_conversation_takes_grows_with_its_text_and_not_with_messages_times_text()
    {
        Allocated(21);
        Assert.InRange(Allocated(2001), 0, 3 * Allocated(21));

        static long Allocated(int count)
        {
            ChatTurn[] turns = [.. Enumerable.Range(0, count).Select(i => new ChatTurn(i % 2 == 0 ? "user" : "assistant", new('a', 1_000_000 / count)))];
            var before = GC.GetAllocatedBytesForCurrentThread();
            TinyModel.Tokenizer.WriteChat(turns);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static ModelTokenizer Load(string template) => ModelTokenizer.Load(Checkout.Model("generalist"), template);

    private static ToolSet? ToolsWith(string schema) =>
        ToolSet.Read(new JsonFields(JsonElement.Parse($$$"""{"tools":[{"type":"function","function":{"name":"look","description":"Looks.","parameters":{{{schema}}}}}]}""")));

    private static ChatTurn[] Turns(string shape) => [.. shape.Select((letter, i) => letter switch
    {
        'c' => new("assistant", "") { Calls = [new($"call_{i}", "look", """{"city":"Rome"}""")] },
        't' => new("tool", $"t{i}.") { CallId = $"call_{shape.LastIndexOf('c', i)}" },
        _ => new ChatTurn(letter == 's' ? "system" : letter == 'u' ? "user" : "assistant", $"{letter}{i}."),
    })];

    private static string Write(ModelTokenizer tokenizer, ChatTurn[] turns, ToolSet? tools) =>
        string.Concat(ChatPrompt.Write(tokenizer, turns, ChatEnd.NewAnswer, null, tools).Select(piece => piece.Text));

    private static string? Fault(ModelTokenizer tokenizer, string shape, ToolSet? tools)
    {
        try
        {
            var turns = Turns(shape);
            var prompt = Write(tokenizer, turns, tools);
            // Some templates show a call without what the assistant said before it.
            var missing = turns.Where((_, i) => shape[i] != 'a' || shape[i..].TrimStart('a') is not ['c', ..]).Select(t => t.Content)
                .Append(tools is null ? "" : "Looks.").Where(text => !prompt.Contains(text, StringComparison.Ordinal)).ToArray();
            return missing.Length == 0 ? null : $"left out: {string.Join(' ', missing)}";
        }
        catch (ApiException fault)
        {
            return fault.Message;
        }
    }
}
