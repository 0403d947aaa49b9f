using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Serving.Hosted;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Anthropic;

/// <summary>Reads <c>tools</c> and <c>tool_choice</c> in Anthropic's form.</summary>
internal static class MessageTools
{
    /// <summary>The search, if the request has it, may call it, and the mesh has one.</summary>
    public static HostedRequest ReadHosted(in JsonFields body, HostedReader hosted)
    {
        var choice = body.Object("tool_choice");
        var mode = choice?.Text("type");
        if (mode == "none" || (mode == "tool" && choice?.Text("name") != SearchChoice.Name)
            || Array.FindAll(HostedReader.Listed(body), hosted.ServesSearch) is not [var search, ..])
            return HostedRequest.None;
        return new([], HostedReader.ReadSearch(search) with { EndsOnFailure = true })
        {
            MustCall = mode is "any" or "tool",
            Parallel = choice?.Flag("disable_parallel_tool_use") != true,
        };
    }

    /// <summary>The client's tools. Null when there are none, none may be called, or the answer is a <see cref="ServerToolError"/>.</summary>
    /// <param name="searches">The request has the mesh's search, so a forced call needs none of these.</param>
    public static ToolSet? Read(JsonFields body, HostedReader hosted, bool searches)
    {
        var tools = HostedReader.Listed(body).Where(tool => !hosted.ServesSearch(tool)).Select(tool => ReadTool(body, tool)).OfType<Tool>().ToArray();
        if (body.Object("tool_choice") is not { } choice)
            return tools.Length == 0 ? null : new(tools, ToolMode.Auto, Parallel: true);
        var mode = choice.OneOf<int>("type", ("none", 0), ("auto", 1), ("any", 2), ("tool", 3)) ?? throw ApiErrors.Missing("tool_choice.type");
        var parallel = !choice.Flag("disable_parallel_tool_use");
        if ((mode >= 2 && ServerToolError.Read(body) is not null) || (searches && (mode == 3 || tools.Length == 0)))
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

    private static Tool? ReadTool(in JsonFields body, in JsonFields tool)
    {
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
