using System.Text;
using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Grammar.Rules;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>OpenAI's tool that takes a text and no JSON. Open models know only functions, so they see a function with the one argument <c>input</c>.</summary>
public static class CustomTool
{
    /// <summary>A regular expression is enforced as a pattern is. A grammar in Lark is only told to the model.</summary>
    /// <param name="space">Its namespace.</param>
    /// <param name="preface">Stands before its description.</param>
    public static Tool Read(in JsonFields tool, string? space = null, string? preface = null)
    {
        var name = Tool.ReadName(tool);
        var description = TextParts.Joined(preface, tool.Text("description"));
        var input = new Dictionary<string, string> { ["type"] = "string" };
        if (tool.Object("format") is { } format && format.Name("type", "text", "grammar") == "grammar")
        {
            var grammar = format.Object("grammar") ?? format;   // chat nests it
            var syntax = grammar.Name("syntax", "lark", "regex") ?? throw ApiErrors.Missing(grammar.Path("syntax"));
            var definition = grammar.RequiredText("definition");
            if (syntax == "regex")
                input["pattern"] = $"^(?:{definition})$";
            else
                description = TextParts.Joined(description, $"The argument 'input' keeps this Lark grammar:\n{definition}");
        }
        var schema = JsonSerializer.SerializeToElement(new { type = "object", properties = new { input }, required = new[] { "input" } });
        var told = ToolDefinition.Of(Tool.NameIn(space, name), description, schema);
        return Tool.Of(name, told, schema, tool.Path("format"), isStrict: false) with { IsCustom = true };
    }

    /// <summary>An earlier call, as the model wrote it.</summary>
    public static ChatCall Call(string id, string name, string input) => new(id, name, $$"""{"input": {{Encoding.UTF8.GetString(JsonTexts.Of(input))}}}""") { Input = input };
}
