using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;

namespace Mesh.Mcp.Results;

/// <summary>A tool's result as text for a model.</summary>
internal static class ResultText
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static IEnumerable<JsonObject> BlocksOf(JsonObject result) => (result["content"] as JsonArray ?? []).OfType<JsonObject>();

    public static string Of(JsonObject result)
    {
        var parts = BlocksOf(result).Select(Describe);
        // A server that has both should say the same in its text.
        if (result["structuredContent"] is { } structured && !BlocksOf(result).Any(block => $"{block["text"]}".Length > 0))
            parts = parts.Append(structured.ToJsonString(Readable));
        return string.Join('\n', parts);
    }

    public static string Bounded(string text) =>
        text.Length <= ToolResult.MaxLength ? text : $"{Cut(text, ToolResult.MaxLength - 100)}\n[Cut: the result has {text.Length} characters.]";

    public static string Cut(string text, int length) =>
        text.Length <= length ? text : $"{text[..(length - (char.IsHighSurrogate(text[length - 2]) ? 2 : 1))]}…";

    private static string Describe(JsonObject block) => $"{block["type"]}" switch
    {
        "text" => $"{block["text"]}",
        "resource_link" => $"[Link: {block["title"] ?? block["name"]} {block["uri"]}]",
        "resource" when block["resource"] is JsonObject resource => $"{resource["text"] ?? $"[Left out: the file {Cut($"{resource["uri"]}", 200)}]"}",
        var type => $"[Left out: {Cut($"{block["mimeType"] ?? type}", 100)}]",
    };
}
