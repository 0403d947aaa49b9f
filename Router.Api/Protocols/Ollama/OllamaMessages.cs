using System.Buffers;
using System.Text.Json;
using Mesh.Chat;
using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Router.Api.Protocols.Ollama;

/// <summary>Reads the <c>messages</c> and <c>tools</c> of <c>/api/chat</c>.</summary>
internal static class OllamaMessages
{
    /// <summary>None where the request only loads or unloads the model.</summary>
    public static List<ChatTurn> Read(in JsonFields body)
    {
        var last = body.Array("messages", ChatMessages.MaxMessages)?.GetArrayLength() - 1;
        var images = 0;
        return ChatMessages.ReadTurns(body, (message, role, index) =>
        {
            var content = ReadContent(message, role, isQuestion: role is Roles.User or null && index == last, images);
            images += role == Roles.Thinking ? 0 : content.Images.Count;
            return content;
        });
    }

    /// <summary>Null when there are none.</summary>
    public static ToolSet? ReadTools(JsonFields body) =>
        body.Array("tools", ToolSet.MaxTools)?.EnumerateArray().Select((tool, i) => ReadTool(body.Within(tool, $"tools[{i}]"))).ToArray() is { Length: > 0 } tools
            ? new(tools, ToolMode.Auto, Parallel: true)
            : null;

    /// <summary>For images earlier in the conversation, a model without a projector reads a note behind the text. See <see cref="Attachments"/>.</summary>
    private static TurnContent ReadContent(in JsonFields message, string? role, bool isQuestion, int imagesBefore)
    {
        if (!message.HasSome("images"))
            return ChatMessages.ReadContent(message, role, isQuestion);
        var text = message.Text("content");
        // The question has it too: labels know a turn by its text, which must be the same when it comes back as history.
        var noted = TextParts.Joined(text, Attachments.ImageNote)!;
        return new(noted, OllamaImages.Read(message, isQuestion, imagesBefore).In(text ?? ""), noted.Length - (text?.Length ?? 0));
    }

    private static Tool ReadTool(in JsonFields tool)
    {
        var path = tool.Path("function");
        if (!tool.TryGet("function", out var given))
            throw ApiErrors.Missing(path);
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = Writers.Create(bytes))
            WriteWithoutNulls(json, JsonCopy.Of(given, path));
        var function = tool.Within(JsonElement.Parse(bytes.WrittenSpan), path);
        return ToolSet.ReadFunction(function, "parameters", ToolDefinition.Of(function, "parameters"));
    }

    /// <summary>Typed clients write null for each keyword of a schema that is not set.</summary>
    private static void WriteWithoutNulls(Utf8JsonWriter json, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object)
        {
            value.WriteTo(json);
            return;
        }
        json.WriteStartObject();
        foreach (var field in value.EnumerateObject().Where(field => field.Value.ValueKind != JsonValueKind.Null))
        {
            json.WritePropertyName(field.Name);
            WriteWithoutNulls(json, field.Value);
        }
        json.WriteEndObject();
    }
}
