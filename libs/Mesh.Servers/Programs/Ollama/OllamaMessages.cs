using System.Text.Json.Nodes;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;

namespace Mesh.Servers.Programs.Ollama;

/// <summary>Writes messages in the form of <c>/api/chat</c>.</summary>
internal static class OllamaMessages
{
    /// <param name="placesImages">Ollama puts each image where its mark is. Otherwise it puts them first, and would show the marks to the model.</param>
    public static JsonArray Of(IEnumerable<ServerMessage> messages, bool placesImages)
    {
        var (list, names) = (new JsonArray(), new Dictionary<string, string>());
        foreach (var message in messages)
        {
            var json = new JsonObject { ["role"] = message.Role, ["content"] = string.Join(placesImages ? "[img]" : "", message.Texts) };
            if (message.Images.Count > 0)
                json["images"] = ClientJson.Texts(message.Images.Select(image => Convert.ToBase64String(image.Span)));
            if (message.Reasoning is { Length: > 0 })
                json["thinking"] = message.Reasoning;
            if (message.Calls.Count > 0)
                json["tool_calls"] = new JsonArray([.. message.Calls.Select(Write)]);
            foreach (var call in message.Calls)
                names[call.Id] = call.Name;
            if (message.CallId is { } id)
                (json["tool_call_id"], json["tool_name"]) = (id, names.GetValueOrDefault(id));
            list.Add((JsonNode)json);
        }
        return list;
    }

    private static JsonNode Write(ServerCall call) => new JsonObject
    {
        ["id"] = call.Id,
        ["function"] = new JsonObject { ["name"] = call.Name, ["arguments"] = ClientJson.Parse(call.Arguments.Length > 0 ? call.Arguments : "{}", "tool_calls") },
    };
}
