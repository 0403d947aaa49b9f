using System.Text.Json.Nodes;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Programs.OpenAI;

/// <summary>Writes messages in the form of OpenAI's chat API.</summary>
internal static class ChatMessages
{
    /// <param name="reasoningFields">Where the program reads an earlier answer's reasoning.</param>
    public static JsonArray Of(IEnumerable<ServerMessage> messages, string[] reasoningFields) => [.. messages.Select(message => Write(message, reasoningFields))];

    public static JsonNode TextPart(string text) => new JsonObject { ["type"] = "text", ["text"] = text };

    private static JsonNode Write(ServerMessage message, string[] reasoningFields)
    {
        var json = new JsonObject { ["role"] = message.Role, ["content"] = message.Images.Count == 0 ? string.Concat(message.Texts) : new JsonArray([.. Parts(message)]) };
        foreach (var field in message.Reasoning is { Length: > 0 } ? reasoningFields : [])
            json[field] = message.Reasoning;
        if (message.CallId is not null)
            json["tool_call_id"] = message.CallId;
        if (message.Calls.Count > 0)
            json["tool_calls"] = new JsonArray([.. message.Calls.Select(Write)]);
        return json;
    }

    private static JsonNode Write(ServerCall call) => new JsonObject
    {
        ["id"] = call.Id,
        ["type"] = "function",
        ["function"] = new JsonObject { ["name"] = call.Name, ["arguments"] = call.Arguments.Length > 0 ? call.Arguments : "{}" },
    };

    private static IEnumerable<JsonNode> Parts(ServerMessage message)
    {
        foreach (var (i, text) in message.Texts.Index())
        {
            if (text.Length > 0)
                yield return TextPart(text);
            if (i < message.Images.Count)
                yield return new JsonObject { ["type"] = "image_url", ["image_url"] = new JsonObject { ["url"] = UrlOf(message.Images[i].Span) } };
        }
    }

    private static string UrlOf(ReadOnlySpan<byte> image)
    {
        try
        {
            return $"data:image/{ImageHeader.Format(image).ToLowerInvariant()};base64,{Convert.ToBase64String(image)}";
        }
        catch (ImageException fault)
        {
            throw ApiErrors.InvalidImage("messages", fault.Message);
        }
    }
}
