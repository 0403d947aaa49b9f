using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Serving.Hosted;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>Reads <c>tools</c> and <c>tool_choice</c> in the flat form of the Responses API.</summary>
internal static class ResponseTools
{
    private const string Types = "'function', 'custom' and 'namespace'";

    /// <summary>Whether the request is made for a web search: it may use no other tool, or forces this one.</summary>
    public static bool IsForSearch(in JsonFields body)
    {
        var usable = HostedReader.Listed(body);
        if (body.TryGet("tool_choice", out var choice) && choice.ValueKind == JsonValueKind.Object && body.Object("tool_choice") is { } chosen)
            usable = chosen.Text("type", 64) == "allowed_tools" ? HostedReader.Listed(chosen) : [chosen];
        else if (choice.ValueKind == JsonValueKind.String && choice.ValueEquals("none"))
            return false;
        return usable.Length > 0 && usable.All(tool => HostedTools.Is(tool.Text("type", 64) ?? "", SearchChoice.Name));
    }

    /// <summary>The client's tools. Null when there are none, none may be called, or the request is made for a search.</summary>
    /// <param name="hasHosted">The mesh runs one of the tools that the request may call, so a forced call needs none of the client's.</param>
    public static ToolSet? Read(in JsonFields body, HostedReader hosted, bool hasHosted)
    {
        var tools = ReadTools(body, hosted);
        var parallel = body.Flag("parallel_tool_calls", otherwise: true);
        if (IsForSearch(body) || (hasHosted && tools.Length == 0))
            return null;
        if (!body.TryGet("tool_choice", out var choice))
            return tools.Length == 0 ? null : new(tools, ToolMode.Auto, parallel);
        if (choice.ValueKind == JsonValueKind.String)
        {
            var mode = body.OneOf<int>("tool_choice", ("none", 0), ("auto", 1), ("required", 2));
            if (mode == 2 && tools.Length == 0)
                throw ApiErrors.Invalid("tool_choice", "'tool_choice' may be 'required' only when 'tools' has one that the client runs.");
            return mode == 0 || tools.Length == 0 ? null : new(tools, mode == 1 ? ToolMode.Auto : ToolMode.Required, parallel);
        }
        var chosen = body.Object("tool_choice")!.Value;
        if (chosen.RequiredText("type", 64) != "allowed_tools")
            return hasHosted ? null : new(Find(chosen, tools), ToolMode.Named, parallel);
        var forced = chosen.OneOf("mode", ("auto", ToolMode.Auto), ("required", ToolMode.Required)) ?? throw ApiErrors.Missing(chosen.Path("mode"));
        var path = chosen.Path("tools");
        var listed = (chosen.Array("tools", ToolSet.MaxTools, minimum: 1) ?? throw ApiErrors.Missing(path))
            .EnumerateArray().Select((tool, i) => JsonFields.Of(tool, $"{path}[{i}]"));
        Tool[] allowed = [.. listed.Where(tool => !HostedTools.Has(tool.RequiredText("type", 64))).SelectMany(tool => Find(tool, tools)).Distinct()];
        if (allowed.Length == 0 && forced == ToolMode.Required && !hasHosted)
            throw ApiErrors.Unsupported(path, $"Unsupported value: '{path}' has no tool that the client runs, and none that the mesh runs.");
        return allowed.Length == 0 ? null : new(allowed, forced, parallel);
    }

    private static Tool[] ReadTools(JsonFields body, HostedReader hosted)
    {
        var tools = new List<Tool>();
        foreach (var tool in HostedReader.Listed(body))
            if (tool.RequiredText("type", 64) != "namespace")
                Add(tool, null, null);
            else
                // What a namespace says of itself is told once, with its first tool.
                foreach (var (index, member) in HostedReader.Listed(tool).Index())
                    Add(member, Tool.ReadName(tool), index == 0 ? tool.Text("description") : null);
        return [.. tools];

        void Add(JsonFields tool, string? space, string? preface)
        {
            var type = tool.RequiredText("type", 64);
            if (HostedTools.Has(type))
            {
                if (space is not null || !hosted.Serves(tool))
                    HostedTools.LeaveOut(body, type);
                return;
            }
            if (tools.Count == ToolSet.MaxTools)
                throw ApiErrors.Invalid("tools", $"Invalid 'tools': with those in namespaces there are more than {ToolSet.MaxTools}.", "array_above_max_length");
            var read = type switch
            {
                "function" => ToolSet.ReadFunction(tool, "parameters", ToolDefinition.Of(tool, "parameters", space, preface)),
                "custom" => CustomTool.Read(tool, space, preface),
                _ => throw HostedTools.Refusal(tool.Path("type"), type, Types),
            };
            read = read with { Name = Tool.NameIn(space, read.OwnName), Namespace = space };
            if (tools.Exists(other => other.Name == read.Name && other.Namespace != space))
                throw ApiErrors.Invalid(tool.Path("name"), $"Invalid '{tool.Path("name")}': two tools would have the same name, '{read.Name}'.");
            tools.Add(read);
        }
    }

    /// <summary>One tool, or all of a namespace. Without a <c>namespace</c> a name means the tool outside of all, else the first.</summary>
    private static Tool[] Find(in JsonFields chosen, Tool[] tools)
    {
        var type = chosen.RequiredText("type", 64);
        if (type is not ("function" or "custom" or "namespace"))
            throw HostedTools.Refusal(chosen.Path("type"), type, Types);
        var (name, space) = (chosen.RequiredText("name", Tool.MaxName), chosen.Text("namespace", Tool.MaxName));
        Tool[] found = type == "namespace"
            ? [.. tools.Where(t => t.Namespace == name)]
            : [.. tools.Where(t => t.OwnName == name && (space is null || t.Namespace == space)).OrderBy(t => t.Namespace is not null).Take(1)];
        return found.Length > 0 ? found : throw ApiErrors.Invalid(chosen.Path("name"), $"Tool choice '{name}' not found in 'tools' parameter.");
    }
}
