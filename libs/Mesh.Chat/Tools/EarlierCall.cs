using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Texts;

namespace Mesh.Chat.Tools;

/// <summary>
/// Reads the fields of a call in a conversation's history, for every API. Some model wrote them, and its stream may have broken off.
/// The user cannot mend them, so whatever is there will do.
/// </summary>
public static class EarlierCall
{
    /// <summary>Some proxies put a signature of many kilobytes behind an id.</summary>
    private const int MaxId = 256;

    /// <summary>Writes JSON that a model can read: letters are not escaped.</summary>
    public static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The id of a call, or the one that a result names. Null: there is none.</summary>
    public static string? Id(in JsonFields owner, string field) => Start(Text(owner, field), MaxId);

    public static string Name(in JsonFields call) => Start(Text(call, "name"), Tool.MaxName) ?? "unknown";

    /// <summary>A string as it is, and any other value as its JSON. Null: the field is missing.</summary>
    public static string? Text(in JsonFields owner, string field) => !owner.TryGet(field, out var value) ? null
        : value.ValueKind == JsonValueKind.String ? JsonFields.TextOf(value, owner.Path(field))
        : JsonSerializer.Serialize(JsonCopy.Of(value, owner.Path(field)), Readable);

    /// <summary>The arguments for a reader that takes only a JSON object. Any other text becomes a field of one.</summary>
    public static string AsObject(string arguments) => string.IsNullOrWhiteSpace(arguments) ? "{}"
        : CallArguments.AreWhole(Encoding.UTF8.GetBytes(arguments)) ? arguments : JsonSerializer.Serialize(new { arguments }, Readable);

    private static string? Start(string? text, int length) => string.IsNullOrEmpty(text) ? null
        : text.Length <= length ? text : text[..(char.IsLowSurrogate(text[length]) ? length - 1 : length)];
}
