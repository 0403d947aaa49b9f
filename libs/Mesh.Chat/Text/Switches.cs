using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Text;

/// <summary>Reads on and off as they come out of a form for settings: also as a word in any case, or as 0 and 1.</summary>
public static class Switches
{
    private const int MaxWord = 128;

    /// <summary>Null where the field is absent, or is no switch. It then does not count as read.</summary>
    public static bool? Read(in JsonFields fields, string name) =>
        fields.Peek(name, out var value) && Of(value) is { } isOn && fields.TryGet(name, out _) ? isOn : null;

    /// <summary>The same for a switch with named positions, which are in lower case.</summary>
    public static string? OneOf(in JsonFields fields, string name, params ReadOnlySpan<string> words) =>
        fields.Peek(name, out var value) && WordOf(value) is { } word && words.Contains(word) && fields.TryGet(name, out _) ? word : null;

    /// <exception cref="ApiException">Invalid: the field is there, and is no switch.</exception>
    public static bool? Require(in JsonFields fields, string name) => Read(fields, name) ?? (fields.Has(name) ? fields.Flag(name) : null);

    public static bool? Of(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.Number => value.GetDouble() switch { 0 => false, 1 => true, _ => null },
        _ => WordOf(value) switch
        {
            "true" or "1" or "yes" or "on" => true,
            "false" or "0" or "no" or "off" => false,
            _ => null,
        },
    };

    /// <summary>A short string in lower case; null for any other value. It never fails, as reading a string does on a broken character.</summary>
    public static string? WordOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String && JsonMarshal.GetRawUtf8Value(value) is { Length: <= MaxWord } raw
            ? Encoding.UTF8.GetString(raw[1..^1]).Trim().ToLowerInvariant()
            : null;
}
