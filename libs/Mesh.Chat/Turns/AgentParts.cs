using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Turns;

/// <summary>Reads content at <see cref="TextPlace.Agent"/>. Tools return any JSON, and other servers' answers have parts of their own.</summary>
public static partial class AgentParts
{
    public const string Note = "[A part is left out here: it cannot be read.]";

    private const int MaxParts = 4096, MaxDataBytes = 1 << 20;

    /// <summary>Null for what is no object with a type.</summary>
    public static string? TypeOf(JsonElement part) => TextOf(part, "type");

    /// <summary>A list of parts is read part by part. Anything else is data, and the model reads its JSON.</summary>
    internal static TurnContent Read(JsonElement content, string path)
    {
        if (content.ValueKind != JsonValueKind.Array || (content.GetArrayLength() > 0 && content.EnumerateArray().All(part => TypeOf(part) is null)))
            return Data(content, path);
        var parts = content.EnumerateArray().Take(MaxParts).Select((part, i) => ReadPart(part, $"{path}[{i}]"));
        return TurnContent.Concat(content.GetArrayLength() > MaxParts ? parts.Append(TurnContent.Of(Note)) : parts);
    }

    private static TurnContent ReadPart(JsonElement part, string path)
    {
        try
        {
            return TypeOf(part) switch
            {
                null => Data(part, path),
                "text" or "input_text" or "output_text" or "reasoning_text" or "summary_text" => TurnContent.Of(TextOf(part, "text") ?? ""),
                "refusal" => TurnContent.Of(TextOf(part, "refusal") ?? ""),
                // Frameworks repeat an answer's reasoning and calls among its parts.
                "thinking" or "redacted_thinking" or "reasoning" or "tool_use" => TurnContent.Of(""),
                var type => Attachments.Read(JsonFields.Of(part, path), type, isQuestion: false, around: "\n") ?? Data(part, path),
            };
        }
        catch (ApiException)
        {
            return TurnContent.Of(Note);
        }
    }

    private static string? TextOf(JsonElement part, string name) =>
        part.ValueKind == JsonValueKind.Object && new JsonFields(part).TryGet(name, out var value) && value.ValueKind == JsonValueKind.String
            ? JsonFields.TextOf(value, name)
            : null;

    private static TurnContent Data(JsonElement value, string path) => TurnContent.Of(value.ValueKind switch
    {
        JsonValueKind.Null => "",
        JsonValueKind.String => JsonFields.TextOf(value, path),
        // A file in it would fill the context. And the limit on a body's text has not counted what looks like an image or a file.
        _ when JsonMarshal.GetRawUtf8Value(value) is { Length: <= MaxDataBytes } bytes
            && Encoding.UTF8.GetString(bytes) is var json && !FileInData().IsMatch(json) => json,
        _ => Note,
    });

    [GeneratedRegex("""(?i)"(images|multimodal_data|file_data)"\s*:|"type"\s*:\s*"base64"|:\s*"(input_)?image(_url)?"|[",][a-z0-9+/]{1024}""", RegexOptions.CultureInvariant)]
    private static partial Regex FileInData();
}
