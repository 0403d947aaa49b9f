using System.Text.Json.Nodes;
using Mesh.Testing.Models;

namespace Mesh.Templates.Tests;

public sealed class ToolCallFormTests
{
    private const string Json = "{\"name\": \"";

    /// <summary>Of real families; the others show no tools, or calls that are read in no form.</summary>
    private static readonly Dictionary<string, string> Openings = new()
    {
        ["mistral-nemo"] = "[TOOL_CALLS][" + Json,
        ["mistral-nemo-first"] = "[TOOL_CALLS][" + Json,
        ["nemotron-nano2"] = "<TOOLCALL>[" + Json,
        ["gpt-oss"] = "<|channel|>commentary to=functions.",
        ["glm4.6"] = "<tool_call>",
        ["gemma4"] = "<|tool_call>call:",
        ["lfm2.5"] = "<|tool_call_start|>[",
        ["qwen3-coder"] = "<tool_call>\n<function=",
        ["qwen3.5"] = "<tool_call>\n<function=",
        ["llama3.1"] = Json,
        ["llama3.2"] = Json,
        ["llama4"] = Json,
        ["qwen2.5"] = "<tool_call>\n" + Json,
        ["qwen3"] = "<tool_call>\n" + Json,
        ["qwq"] = "<tool_call>\n" + Json,
        ["granite4"] = "<tool_call>\n" + Json,
    };

    [SkippableFact]
    public void Real_templates_teach_the_form_of_their_model()
    {
        foreach (var file in SharedTemplates.Files())
        {
            var name = Path.GetFileNameWithoutExtension(file);
            var found = ChatTemplate.Parse(File.ReadAllText(file), "<s>", "</s>").Calls;
            Assert.True(Openings.GetValueOrDefault(name) == found?.Before, $"{name}: {found}");
        }
    }

    [SkippableFact]
    public void The_most_common_form_is_the_one_that_is_told_where_a_template_has_none()
    {
        Assert.Equal(ToolCallForm.Hermes, Of("qwen2.5"));
        Assert.Equal("<tool_call>", ToolCallForm.Hermes.Opening);
    }

    [SkippableFact]
    public void Arguments_may_be_written_one_by_one() => Assert.Equal(
        new ToolCallForm("<tool_call>\n<function=", ">\n", "</function>\n</tool_call>\n<tool_call>\n<function=", "</function>\n</tool_call>")
        {
            Parameters = new("<parameter=", ">\n", "\n</parameter>\n"),
        },
        Of("qwen3-coder")! with { Other = null });

    [SkippableFact]
    public void Arguments_may_have_a_notation_of_their_own()
    {
        Assert.Equal(new("<|tool_call>call:", "", "<tool_call|><|tool_call>call:", "<tool_call|>") { Literals = new("<|\"|>", IsSorted: true) }, Of("gemma4"));
        Assert.Equal(ToolCallForm.Python, Of("lfm2.5"));
    }

    [Fact]
    public void A_form_that_names_the_function_twice_is_not_taken() => Assert.Null(ChatTemplate.Parse(
        "{{ tools }}{% for m in messages %}{{ m.content or '' }}{% for c in m.tool_calls or [] %}to={{ c.function.name }}<call {{ c.function.name }}>"
        + "{{ c.function.arguments | tojson }}{% endfor %}</s>{% endfor %}", "", "").Calls);

    [Fact]
    public void Calls_that_a_template_of_LFM2_leaves_out_follow_the_text()
    {
        var template = ChatTemplate.Parse("{% if tools %}List of tools: {{ tools }}{% endif %}{% for m in messages %}{{ m.content }}|{% endfor %}", "", "");
        Assert.Equal(ToolCallForm.Python, template.Calls);
        Assert.Equal("""Hi|Wait.<|tool_call_start|>[look(city="Rome", far=True)]<|tool_call_end|>|Rain.|""", template.Render(Answered(), default));
    }

    [Fact]
    public void Results_join_their_calls_where_the_template_reads_them_there()
    {
        var template = ChatTemplate.Parse(
            "{{ tools or '' }}{% for m in messages %}{{ m.role }}\n{% for r in m.tool_responses or [] %}{{ r.name }}={{ r.response }}{% endfor %}"
            + "{{ m.content or '' }}|{% endfor %}", "", "");
        var request = Answered();
        request["messages"]!.AsArray().Add(new JsonObject { ["role"] = "assistant", ["content"] = "Wet." });
        Assert.Equal("user\nHi|assistant\nlook=Rain.Wet.|", template.Render(request, default));
    }

    [SkippableFact]
    public void Gemma_4_gets_a_new_turn_after_a_call_with_text()
    {
        var request = Answered();
        request["add_generation_prompt"] = true;
        Assert.EndsWith("Wait.<turn|>\n<|turn>model\n", Parse("gemma4").Render(request, default));
    }

    [SkippableFact]
    public void Some_models_have_a_second_form()
    {
        Assert.Equal("<function=", Of("qwen3-coder")!.Other!.Opening);
        Assert.Equal("{\"type\": \"function\", \"name\": \"", Of("llama3.2")!.Other!.Before);
        Assert.Equal(" to=functions.", Of("gpt-oss")!.Other!.Opening);
        Assert.Null(Of("glm4.6")!.Other);
    }

    [SkippableFact]
    public void A_template_of_one_call_has_nothing_between_two() => Assert.Equal(
        new(Json, "\", \"parameters\": ", null, "}"),
        Of("llama3.1")! with { Other = null });

    [SkippableFact]
    public void Marks_may_stand_around_names() => Assert.Equal(
        new("<｜tool▁calls▁begin｜><｜tool▁call▁begin｜>", "<｜tool▁sep｜>", "<｜tool▁call▁end｜><｜tool▁call▁begin｜>", "<｜tool▁call▁end｜><｜tool▁calls▁end｜>"),
        Of("deepseek-v3.1", "{{ tools | tojson }}"));

    [Theory]
    [InlineData("[TOOL_CALLS]{{ c.function.name }}[ARGS]{{ c.function.arguments }}", "[TOOL_CALLS]", "[ARGS]", "[TOOL_CALLS]")]
    [InlineData("[TOOL_CALLS]{{ c.function.name }}[CALL_ID]{{ c.id }}[ARGS]{{ c.function.arguments | tojson }}", "[TOOL_CALLS]", "[ARGS]", "[TOOL_CALLS]")]
    public void Ids_are_no_part_of_it(string call, string before, string afterName, string between)
    {
        var template = "{{ tools }}{% for m in messages %}{{ m.content or '' }}{% for c in m.tool_calls or [] %}" + call + "{% endfor %}</s>{% endfor %}";
        Assert.Equal(new(before, afterName, between, ""), ChatTemplate.Parse(template, "<s>", "</s>").Calls);
    }

    [SkippableFact]
    public void Ids_are_shortened_for_templates_that_want_it()
    {
        var template = ChatTemplate.Parse(SharedTemplates.Read("mistral-nemo"), "<s>", "</s>");
        var prompt = template.Render(JsonNode.Parse("""
            {"messages":[{"role":"user","content":"Hi"},
              {"role":"assistant","content":null,"tool_calls":[{"id":"call_0123456789","type":"function","function":{"name":"look","arguments":"{}"}}]},
              {"role":"tool","tool_call_id":"call_0123456789","content":"Rain."}]}
            """)!.AsObject(), DateTimeOffset.UnixEpoch);
        var id = prompt.Split("\"id\": \"")[1][..9];
        Assert.True(id.All(char.IsAsciiLetterOrDigit), id);
        Assert.Contains($"\"call_id\": \"{id}\"", prompt);
    }

    [SkippableTheory]
    [InlineData("""{"name":"look"}""")]
    [InlineData("""{"name":"look","parameters":null}""")]
    [InlineData("""{"name":"look","description":null,"parameters":{"type":"object"}}""")]
    [InlineData("""{"name":"look","parameters":{}}""")]
    public void A_tool_may_say_little_of_itself(string function)
    {
        foreach (var file in SharedTemplates.Files())
        {
            var template = ChatTemplate.Parse(File.ReadAllText(file), "<s>", "</s>");
            var request = JsonNode.Parse($$"""{"messages":[{"role":"user","content":"Hi"}],"tools":[{"type":"function","function":{{function}}}]}""")!.AsObject();
            if (template.Calls is not null)
                Assert.Contains("look", template.Render(request, DateTimeOffset.UnixEpoch));
        }
    }

    private static JsonObject Answered() => JsonNode.Parse("""
        {"messages":[{"role":"user","content":"Hi"},
          {"role":"assistant","content":"Wait.","tool_calls":[{"id":"1","type":"function","function":{"name":"look","arguments":"{\"city\":\"Rome\",\"far\":true}"}}]},
          {"role":"tool","tool_call_id":"1","name":"look","content":"Rain."}]}
        """)!.AsObject();

    private static ToolCallForm? Of(string name, string before = "") => Parse(name, before).Calls;

    private static ChatTemplate Parse(string name, string before = "") => ChatTemplate.Parse(before + SharedTemplates.Read(name), "<s>", "</s>");
}
