using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Chat.Tests.Tools;

/// <summary>A call from the prompt that offers it to the text that is read back, in the forms that real chat templates teach.</summary>
public sealed class ToolCallTests
{
    private const string Arguments = """{"city": "Rome"}""";

    public static TheoryData<string, string> Calls => new()
    {
        { "qwen3", $"<tool_call>\n{{\"name\": \"look\", \"arguments\": {Arguments}}}\n</tool_call>" },
        { "qwen3-coder", "<tool_call>\n<function=look>\n<parameter=city>\nRome\n</parameter>\n</function>\n</tool_call>" },
        { "glm4.6", "<tool_call>look\n<arg_key>city</arg_key>\n<arg_value>Rome</arg_value>\n</tool_call>" },
        { "llama3.1", $"{{\"name\": \"look\", \"parameters\": {Arguments}}}" },
    };

    [SkippableTheory, MemberData(nameof(Calls))]
    public void A_call_is_read_as_JSON_whatever_its_form(string template, string written)
    {
        using var tokenizer = Load(template);
        var markup = CallMarkup.Of(tokenizer);
        var finder = new ToolCallFinder(Tools("auto"), markup, isFirst: false);
        foreach (var token in tokenizer.Encode(written, parseSpecial: true))
            Assert.True(finder.Append(markup.Spelling.Spell(token)).IsEmpty);
        Assert.True(finder.Finish().IsEmpty);
        var call = Assert.Single(finder.Calls!);
        Assert.Equal("look", call.Name);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Arguments), JsonNode.Parse(call.Arguments)));
    }

    [SkippableTheory, MemberData(nameof(Calls))]
    [InlineData("glm4.7-flash", "<tool_call>look<arg_key>city</arg_key><arg_value>Rome</arg_value></tool_call>")]
    [InlineData("gemma4", "<|tool_call>call:look{city:<|\"|>Rome<|\"|>}<tool_call|>")]
    [InlineData("lfm2.5", "<|tool_call_start|>[look(city=\"Rome\")]<|tool_call_end|>")]
    [InlineData("gpt-oss", $"<|channel|>commentary to=functions.look <|constrain|>json<|message|>{Arguments}")]
    public void A_name_may_have_spaces_signs_and_letters_of_any_script(string template, string written)
    {
        const string Name = "maps.Get weather (天气) @Köln";
        using var tokenizer = Load(template);
        var markup = CallMarkup.Of(tokenizer);
        var finder = new ToolCallFinder(Tools("auto", Name), markup, isFirst: false);
        foreach (var token in tokenizer.Encode(written.Replace("look", Name), parseSpecial: true))
            finder.Append(markup.Spelling.Spell(token));
        var call = Assert.Single(finder.Calls!);
        Assert.Equal(Name, call.Name);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Arguments), JsonNode.Parse(call.Arguments)));
        Assert.True(Allows(tokenizer, written.Replace("look", Name), Name));
    }

    [SkippableTheory, MemberData(nameof(Calls))]
    public void A_call_may_be_written_and_one_with_another_argument_may_not(string template, string written)
    {
        using var tokenizer = Load(template);
        Assert.True(Allows(tokenizer, written));
        Assert.False(Allows(tokenizer, written.Replace("city", "town")));
    }

    [SkippableFact]
    public void The_prompt_tells_of_the_tools_and_begins_a_call_that_is_required()
    {
        using var tokenizer = Load("qwen2.5");
        var (free, forced) = (Prompt("auto"), Prompt("required"));
        Assert.Contains("Looks at the weather.", free);
        Assert.Equal(free + tokenizer.Calls!.Opening, forced);

        string Prompt(string choice) => tokenizer.DecodeWhole(ChatPrompt.Encode(tokenizer, [new("user", "Weather?")], new(Tools: Tools(choice))));
    }

    private static bool Allows(ModelTokenizer tokenizer, string text, string name = "look")
    {
        var constraint = new AnswerForm(Tools: Tools("auto", name)).Constrain(tokenizer, null, 250)!;
        foreach (var token in tokenizer.Encode(text, parseSpecial: true))
        {
            if (!constraint.Allows(token))
                return false;
            constraint.Accept(token);
        }
        return tokenizer.EndTokens.Any(constraint.Allows);
    }

    private static ModelTokenizer Load(string template) => ModelTokenizer.Load(Checkout.Model("generalist"), SharedTemplates.Read(template));

    private static ToolSet Tools(string choice, string name = "look") => ToolSet.Read(new JsonFields(JsonElement.Parse($$"""
        {"tool_choice": "{{choice}}", "tools": [{"type": "function", "function": {"name": "{{name}}", "description": "Looks at the weather.",
          "parameters": {"type": "object", "properties": {"city": {"type": "string"} }, "required": ["city"], "additionalProperties": false} } }]}
        """)))!;
}
