using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Turns;

/// <summary>
/// Images, sounds and files, which the models cannot read. Clients send the whole history with every request, so a refusal would end a conversation
/// for good. The model reads a note in their place.
/// </summary>
public static class Attachments
{
    /// <summary>
    /// The index of the message in which they are refused: the last one, so that whoever asks about an image is told. It is -1 for a request with tools,
    /// because agents put images there that their tools found.
    /// </summary>
    public static int QuestionIn(in JsonFields body, JsonElement messages) =>
        messages.ValueKind == JsonValueKind.Array && !body.HasSome("tools") ? messages.GetArrayLength() - 1 : -1;

    /// <summary>Whether a message contains a document or a search result, which somebody other than its speaker wrote.</summary>
    public static bool HasDocument(in JsonFields message) => message.TryGet("content", out var content) && content.ValueKind == JsonValueKind.Array &&
        content.EnumerateArray().Any(part => part.ValueKind == JsonValueKind.Object && new JsonFields(part).Text("type") is "document" or "search_result");

    /// <summary>What the model reads for a part that is no plain text. Null for an unknown type.</summary>
    /// <exception cref="ApiException">It is in the question and cannot be read.</exception>
    public static string? Read(in JsonFields part, string type, bool isQuestion)
    {
        if (type == "tool_reference")
            return $"[The tool {part.RequiredText("tool_name", 256)} can be called now.]";
        if (type == "document" && part.Object("source") is { } source && source.Text("type") == "text")
            return source.RequiredText("data");
        if (type == "search_result")
            return $"{part.Text("title")} ({part.Text("source")})\n{TextParts.Read(part, "content", required: false, TextPlace.History, "text")}";
        var kind = type switch
        {
            "image" or "image_url" or "input_image" => "An image",
            "input_audio" or "audio_url" => "A sound",
            "video_url" => "A video",
            "document" or "file" or "input_file" => "A file",
            _ => null,
        };
        if (kind is not null && isQuestion)
            throw ApiErrors.Unsupported(part.Path("type"), $"Unsupported value for '{part.Path("type")}': '{type}'. The models read only text.");
        return kind is null ? null : $"[{kind} is left out here: this model reads only text.]";
    }
}
