using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.Tool.Launching;

/// <summary>A tool's settings, to which ours are added.</summary>
internal static class JsonSections
{
    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <exception cref="JsonException">It is neither empty nor an object.</exception>
    public static JsonObject Parse(string? json) =>
        string.IsNullOrWhiteSpace(json) ? [] : JsonNode.Parse(json, null, Lenient) as JsonObject ?? throw new JsonException();

    /// <summary>It is added if it is missing.</summary>
    public static JsonObject Of(JsonObject parent, string name) => parent[name] as JsonObject ?? (JsonObject)(parent[name] = new JsonObject());
}
