using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Images;

namespace Mesh.Tool.Chat;

[JsonConverter(typeof(MessageWriter))]
internal sealed record Message(string Role, string Content)
{
    /// <summary>Their files. The model reads them before the text.</summary>
    public IReadOnlyList<byte[]> Images { get; init; } = [];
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
        writer.WriteEndObject();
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
