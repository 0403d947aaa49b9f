using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Tools;

/// <summary>
/// Tools that OpenAI and Anthropic run themselves or teach their own models. Coding agents declare them by default, so they are left out
/// beside other tools, unless the mesh's owner has set up that MCP server or a search.
/// </summary>
public static partial class HostedTools
{
    /// <summary>Whether this <c>type</c> is one of them.</summary>
    public static bool Has(string type) => Types().IsMatch(type);

    /// <summary>Whether the <c>type</c> is a version of the tool with that name.</summary>
    public static bool Is(string type, string name) => type == name || type.StartsWith($"{name}_", StringComparison.Ordinal);

    /// <summary>Has the response warn that a tool of this type is left out.</summary>
    public static void LeaveOut(in JsonFields body, string type) => body.Ignore($"tools.{type}");

    /// <summary>For a type that is forced or unknown.</summary>
    /// <param name="supported">The types that this API takes, as a part of a sentence.</param>
    public static ApiException Refusal(string path, string type, string supported) => ApiErrors.Unsupported(path,
        $"Unsupported value for '{path}': '{type}'. The mesh does not have this tool. It can ask the client to call these types: {supported}.");

    // Anthropic's end in the date of their version.
    [GeneratedRegex(@"^(web_search|web_fetch|x_search|file_search|tool_search|code_interpreter|code_execution|image_generation|mcp|computer|local_shell|shell|apply_patch"
        + @"|programmatic_tool_calling)(_|\z)|_\d{8}\z")]
    private static partial Regex Types();
}
