using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;

namespace Router.Api.Protocols.Anthropic;

/// <summary>Reads <c>tools</c> and <c>tool_choice</c> in Anthropic's form.</summary>
internal static class MessageTools
{
    /// <summary>Null when there are none, none may be called, or the answer is a <see cref="ServerToolError"/>.</summary>
    public static ToolSet? Read(JsonFields body)
    {
        var tools = body.Array("tools", ToolSet.MaxTools)?.EnumerateArray().Select((tool, i) => ReadTool(body, tool, i))
            .OfType<Tool>().ToArray() ?? [];
        if (body.Object("tool_choice") is not { } choice)
            return tools.Length == 0 ? null : new(tools, ToolMode.Auto, Parallel: true);
        var mode = choice.OneOf<int>("type", ("none", 0), ("auto", 1), ("any", 2), ("tool", 3)) ?? throw ApiErrors.Missing("tool_choice.type");
        var parallel = !choice.Flag("disable_parallel_tool_use");
        if (mode >= 2 && ServerToolError.Read(body) is not null)
            return null;
        if (tools.Length == 0)
            return mode < 2 ? null : throw ApiErrors.Invalid("tool_choice", "'tool_choice' may only be 'any' or 'tool' when 'tools' has one that the client runs.");
        return mode switch
        {
            0 => null,
            1 => new(tools, ToolMode.Auto, parallel),
            2 => new(tools, ToolMode.Required, parallel),
            _ => new([Find(choice, tools)], ToolMode.Named, parallel),
        };
    }

    private static Tool? ReadTool(in JsonFields body, JsonElement element, int index)
    {
        var tool = JsonFields.Of(element, $"tools[{index}]");
        if (tool.Text("type", 64) is not { } type || type == "custom")
            return ToolSet.ReadFunction(tool, "input_schema", ToolDefinition.Of(tool, "input_schema"));
        HostedTools.LeaveOut(body, HostedTools.Has(type) ? type : throw HostedTools.Refusal(tool.Path("type"), type, "'custom'"));
        return null;
    }

    private static Tool Find(in JsonFields choice, Tool[] tools)
    {
        var name = choice.RequiredText("name", Tool.MaxName);
        return tools.FirstOrDefault(t => t.Name == name) ?? throw ApiErrors.Invalid("tool_choice.name", $"Tool choice '{name}' not found among the 'tools' that the client runs.");
    }
}
