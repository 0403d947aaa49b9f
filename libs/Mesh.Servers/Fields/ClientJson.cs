using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Fields;

/// <summary>JSON that a client wrote. A fault in it must not count against the server.</summary>
internal static class ClientJson
{
    public static JsonNode? Parse(string json, string field)
    {
        try
        {
            var node = JsonNode.Parse(json, documentOptions: new() { AllowDuplicateProperties = false });
            // Half a surrogate pair shows only when the text is read.
            _ = node?.ToJsonString();
            return node;
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException or ArgumentException)
        {
            throw ApiErrors.Invalid(field, $"Invalid '{field}': it holds JSON that is malformed, is nested too deeply, or repeats a property.");
        }
    }

    public static JsonArray Tools(ServerRequest request) => [.. request.Tools.Select(tool => Parse(tool, "tools"))];

    public static JsonArray Texts(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];

    /// <summary>Whether the client has turned reasoning on or off.</summary>
    public static bool? Thinks(this ServerRequest request) => request.ReasoningBudget == 0 || request.Effort() == "none" ? false
        : request.Variables[Refusals.Thinking]?.GetValueKind() switch { JsonValueKind.True => true, JsonValueKind.False => false, _ => null };

    public static string? Effort(this ServerRequest request) => request.Variables[Refusals.Effort]?.ToString();

    /// <summary>The answer can reach the budget.</summary>
    public static bool LimitsReasoning(this ServerRequest request) => request.ReasoningBudget > 0 && request.ReasoningBudget < request.TokenBound && request.Thinks() != false;

    public static bool HasImages(this ServerRequest request) => request.Messages.Any(message => message.Images.Count > 0);
}
