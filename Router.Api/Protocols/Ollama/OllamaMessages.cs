using System.Buffers;
using System.Text;
using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Templates;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Ollama;

/// <summary>Reads the <c>messages</c> and <c>tools</c> of <c>/api/chat</c>.</summary>
internal static class OllamaMessages
{
    private const int MaxMessages = 2048, MaxCalls = 128, MaxId = 256;

    /// <summary>One turn for each message; none where the request only loads or unloads the model.</summary>
    public static List<ChatTurn> Read(in JsonFields body)
    {
        var messages = body.Array("messages", MaxMessages)?.EnumerateArray().ToArray() ?? [];
        var (turns, unanswered) = (new List<ChatTurn>(), new List<ChatCall>());
        foreach (var (index, element) in messages.Index())
        {
            var message = JsonFields.Of(element, $"messages[{index}]");
            var role = message.RequiredText("role", 64).ToLowerInvariant();
            var content = ReadContent(message, isQuestion: role == "user" && index == messages.Length - 1);
            turns.Add(role switch
            {
                "system" or "developer" => new("system", content),
                "user" => new(role, content),
                "assistant" => new(role, content, message.HasSome("thinking") ? message.Text("thinking") : null) { Calls = ReadCalls(message, index) },
                "tool" => new(role, content) { CallId = Answered(message, unanswered) },
                _ => throw ApiErrors.Invalid(message.Path("role"),
                    $"Invalid value for '{message.Path("role")}': '{role}'. Supported values are: 'system', 'user', 'assistant', and 'tool'."),
            });
            if (turns[^1].Calls.Count > 0)
                unanswered = [.. turns[^1].Calls];
        }
        return turns;
    }

    /// <summary>Null when there are none.</summary>
    public static ToolSet? ReadTools(in JsonFields body) =>
        body.Array("tools", ToolSet.MaxTools)?.EnumerateArray().Select(ReadTool).ToArray() is { Length: > 0 } tools ? new(tools, ToolMode.Auto, Parallel: true) : null;

    /// <summary>An image earlier in the conversation becomes a note, see <see cref="Attachments"/>.</summary>
    private static string ReadContent(in JsonFields message, bool isQuestion) =>
        !message.HasSome("images") ? message.Text("content") ?? ""
        : isQuestion ? throw OllamaErrors.Images(message.Path("images"))
        : TextParts.Joined(message.Text("content"), Attachments.Read(message, "image", isQuestion: false))!;

    private static ChatCall[] ReadCalls(JsonFields message, int index) => message.Array("tool_calls", MaxCalls)?.EnumerateArray().Select((element, i) =>
    {
        var call = JsonFields.Of(element, message.Path($"tool_calls[{i}]"));
        var function = call.Object("function") ?? throw ApiErrors.Missing(call.Path("function"));
        var arguments = function.Object("arguments") is not null && function.TryGet("arguments", out var given) ? Copy(given, function.Path("arguments"), keepsNulls: true) : "{}";
        return new ChatCall(call.Text("id", MaxId) is { Length: > 0 } id ? id : $"call_{index}_{i}", function.RequiredText("name", Tool.MaxName), arguments);
    }).ToArray() ?? [];

    /// <summary>The id of the call that a result belongs to. Most clients name only the tool, and some nothing.</summary>
    private static string Answered(in JsonFields result, List<ChatCall> unanswered)
    {
        var (id, name) = (result.Text("tool_call_id", MaxId), result.Text("tool_name", Tool.MaxName));
        var call = unanswered.Find(call => call.Id == id) ?? unanswered.Find(call => call.Name == name) ?? unanswered.FirstOrDefault();
        if (call is not null)
            unanswered.Remove(call);
        return call?.Id ?? id ?? "call";
    }

    private static Tool ReadTool(JsonElement element, int index)
    {
        var tool = JsonFields.Of(element, $"tools[{index}]");
        var path = tool.Path("function");
        // Typed clients write null for each keyword of a schema that is not set.
        var function = tool.TryGet("function", out var given) ? JsonFields.Of(JsonElement.Parse(Copy(given, path, keepsNulls: false)), path) : throw ApiErrors.Missing(path);
        return ToolSet.ReadFunction(function, "parameters", ToolDefinition.Of(function, "parameters"));
    }

    private static string Copy(JsonElement value, string path, bool keepsNulls)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = Writers.Create(bytes))
            Write(json, JsonCopy.Of(value, path), keepsNulls);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter json, JsonElement value, bool keepsNulls)
    {
        if (keepsNulls || value.ValueKind != JsonValueKind.Object)
        {
            value.WriteTo(json);
            return;
        }
        json.WriteStartObject();
        foreach (var field in value.EnumerateObject().Where(field => field.Value.ValueKind != JsonValueKind.Null))
        {
            json.WritePropertyName(field.Name);
            Write(json, field.Value, keepsNulls);
        }
        json.WriteEndObject();
    }
}
