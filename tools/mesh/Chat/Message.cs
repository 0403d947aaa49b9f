using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Mesh.Contracts.Images;

namespace Mesh.Tool.Chat;

[JsonConverter(typeof(MessageWriter))]
internal sealed record Message(string Role, string Content)
{
    /// <summary>Their files. The model reads them before the text.</summary>
    public IReadOnlyList<byte[]> Images { get; init; } = [];

    /// <summary>Only a round with calls keeps it.</summary>
    public string Reasoning { get; init; } = "";

    public IReadOnlyList<ToolCall> Calls { get; init; } = [];

    /// <summary>Of the call whose result this is.</summary>
    public string? CallId { get; init; }
}

/// <summary>Writes OpenAI's form, in which the content is a text or a list of parts.</summary>
internal sealed class MessageWriter : JsonConverter<Message>
{
    public override Message Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

    public override void Write(Utf8JsonWriter writer, Message value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        writer.WriteString("role", value.Role);
        if (value.Images.Count == 0)
            writer.WriteString("content", value.Content);
        else
            WriteParts(writer, value);
        if (value.Reasoning.Length > 0)
            writer.WriteString("reasoning_content", value.Reasoning);
        if (value.Calls.Count > 0)
            WriteCalls(writer, value.Calls);
        if (value.CallId is not null)
            writer.WriteString("tool_call_id", value.CallId);
        writer.WriteEndObject();
    }

    private static void WriteCalls(Utf8JsonWriter writer, IReadOnlyList<ToolCall> calls)
    {
        writer.WriteStartArray("tool_calls");
        foreach (var call in calls)
            new JsonObject { ["id"] = call.Id, ["type"] = "function", ["function"] = new JsonObject { ["name"] = call.Name, ["arguments"] = call.Arguments } }
                .WriteTo(writer);
        writer.WriteEndArray();
    }

    private static void WriteParts(Utf8JsonWriter writer, Message message)
    {
        writer.WriteStartArray("content");
        foreach (var image in message.Images)
        {
            // Raw, since the writer would turn each + into six characters.
            var type = ImageHeader.Format(image).ToLowerInvariant();
            writer.WriteRawValue($$$"""{"type":"image_url","image_url":{"url":"data:image/{{{type}}};base64,{{{Convert.ToBase64String(image)}}}"}}""");
        }
        writer.WriteStartObject();
        writer.WriteString("type", "text");
        writer.WriteString("text", message.Content);
        writer.WriteEndObject();
        writer.WriteEndArray();
    }
}
