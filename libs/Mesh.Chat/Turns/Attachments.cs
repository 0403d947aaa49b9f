using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat.Turns;

/// <summary>
/// Images, sounds and files, where a model cannot read them. Clients send the whole history with every request, so a refusal would end a conversation
/// for good. The model reads a note in their place.
/// </summary>
public static class Attachments
{
    public const string ImageNote = "[An image" + LeftOut;

    private const string LeftOut = " is left out here: this model reads only text.]";

    /// <summary>
    /// The index of the message in which they are refused: the last one, so that whoever asks about an image is told. It is -1 for a request with tools,
    /// because agents put images there that their tools found.
    /// </summary>
    public static int QuestionIn(in JsonFields body, JsonElement messages) =>
        messages.ValueKind == JsonValueKind.Array && !body.HasSome("tools") ? messages.GetArrayLength() - 1 : -1;

    /// <summary>Whether a message contains a file or a search result, which somebody other than its speaker wrote.</summary>
    public static bool HasDocument(in JsonFields message) => message.TryGet("content", out var content) && content.ValueKind == JsonValueKind.Array &&
        content.EnumerateArray().Any(part => part.ValueKind == JsonValueKind.Object && IsDocument(new JsonFields(part).Text("type")));

    /// <summary>What the model reads for a part that is no plain text. Null for an unknown type.</summary>
    /// <param name="around">Stands before and behind it. A model that sees gets nothing around an image, as in llama-server.</param>
    /// <exception cref="ApiException">It is in the question and no model can read it.</exception>
    public static TurnContent? Read(in JsonFields part, string type, bool isQuestion, string around = "")
    {
        if (SentFile.IsFile(type))
            return SentFile.Read(part, type, isQuestion, around);
        if (!SentImage.IsImage(type))
            return ReadText(part, type, isQuestion) is { } text ? TurnContent.Of(around + text + around) : null;
        var note = around + ImageNote + around;
        var image = new ImagePart(SentImage.OfPart(part), 0, note.Length) { IsInQuestion = isQuestion, Refusal = isQuestion ? Refusal(part, type) : null };
        return new(note, [image with { Detail = SentImage.DetailOf(part) }]);
    }

    /// <summary>For a model that sees: the turn with a note in the place of each <see cref="InvalidImage"/>.</summary>
    public static ChatTurn WithoutInvalidImages(ChatTurn turn)
    {
        if (!turn.Images.Any(image => image.Source is InvalidImage))
            return turn;
        var content = TurnContent.Concat(ImagePart.Split(turn.Content[..^turn.NoteLength], turn.Images)
            .SelectMany((text, i) => new[] { i == 0 ? TurnContent.Of("") : Placed(turn.Images[i - 1]), TurnContent.Of(text) }));
        return turn with { Content = content.Text, Images = content.Images, NoteLength = 0 };

        TurnContent Placed(ImagePart image) => image.Source is InvalidImage invalid
            ? TurnContent.Of($"\n[An image is left out here. {invalid.Reason}]\n")
            : new(turn.Content.Substring(image.Start, image.Length), [image with { Start = 0 }]);
    }

    private static bool IsDocument(string? type) => type == "search_result" || SentFile.IsFile(type);

    private static string? ReadText(in JsonFields part, string type, bool isQuestion)
    {
        if (type == "tool_reference")
            return $"[The tool {part.RequiredText("tool_name", 256)} can be called now.]";
        if (type == "search_result")
            return $"{part.Text("title")} ({part.Text("source")})\n{TextParts.Read(part, "content", required: false, TextPlace.History, "text").Text}";
        var kind = type switch
        {
            "input_audio" or "audio_url" => "A sound",
            "video_url" => "A video",
            _ => null,
        };
        if (kind is not null && isQuestion)
            throw Refusal(part, type);
        return kind is null ? null : $"[{kind}{LeftOut}";
    }

    private static ApiException Refusal(in JsonFields part, string type) =>
        ApiErrors.Unsupported(part.Path("type"), $"Unsupported value for '{part.Path("type")}': '{type}'. The models read only text.");
}
