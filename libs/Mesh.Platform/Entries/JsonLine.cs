using System.Text.Json;

namespace Mesh.Platform.Entries;

/// <summary>One entry of <see cref="JsonLines"/>. Keys may be in any case. A value that cannot be used is an <see cref="InvalidDataException"/> that says why.</summary>
/// <param name="place">How a refusal begins: the file, the line and what the entry should be.</param>
public sealed class JsonLine(JsonElement entry, string place, string example)
{
    private const int MaxShown = 40, MaxKeysShown = 8;

    /// <summary>As it is written.</summary>
    public string Text(string key, bool mayBeEmpty = false) => TextOf(Required(key), $"\"{key}\"", mayBeNumber: false, mayBeEmpty);

    /// <summary>A text or a number that is not empty.</summary>
    public string TextOrNumber(string key) => TextOf(Required(key), $"\"{key}\"", mayBeNumber: true, mayBeEmpty: false);

    public bool Is(string key, string text) => Find(key) is { ValueKind: JsonValueKind.String } value && Whole($"\"{key}\"", () => value.GetString()!) == text;

    /// <summary>In the form of <see cref="Names.Of"/>.</summary>
    public string Name(string key) => Names.Of(Text(key)) is { Length: > 0 } name ? name : throw Refusal($"\"{key}\" is empty.");

    /// <summary>A text or a number; null where the key is missing or null.</summary>
    public string? Optional(string key) => Find(key) is { ValueKind: not JsonValueKind.Null } value ? TextOf(value, $"\"{key}\"", mayBeNumber: true, mayBeEmpty: true) : null;

    /// <summary>One or more texts or numbers. One alone needs no brackets.</summary>
    public string[] List(string key) => Required(key) switch
    {
        { ValueKind: JsonValueKind.Array } list when list.GetArrayLength() == 0 => throw Refusal($"\"{key}\" is an empty list; it needs at least one string."),
        { ValueKind: JsonValueKind.Array } list => [.. list.EnumerateArray().Select((item, i) => TextOf(item, $"item {i + 1} of \"{key}\"", mayBeNumber: true, mayBeEmpty: false))],
        var one => [TextOf(one, $"\"{key}\"", mayBeNumber: true, mayBeEmpty: false)],
    };

    /// <summary>Whether the key is there and not null.</summary>
    public bool Has(string key) => Find(key) is { ValueKind: not JsonValueKind.Null };

    /// <summary>A list of one or more entries of their own.</summary>
    public JsonLine[] Entries(string key) => Required(key) is { ValueKind: JsonValueKind.Array } list && list.GetArrayLength() > 0
        ? [.. list.EnumerateArray().Select((item, i) => new JsonLine(item, $"{place}: item {i + 1} of \"{key}\"", example))]
        : throw Refusal($"\"{key}\" must be a list of one or more objects.");

    private JsonElement Required(string key)
    {
        if (Find(key) is { } value)
            return value;
        var keys = string.Join(", ", entry.EnumerateObject().Take(MaxKeysShown).Select(field => $"\"{Short(field.Name)}\""));
        throw Refusal($"\"{key}\" is missing{(keys.Length > 0 ? $"; it has {keys}" : "")}. Write {example}.");
    }

    private JsonElement? Find(string key)
    {
        if (entry.ValueKind != JsonValueKind.Object)
            throw Refusal($"it is {Shown(entry)}; it must be an object. Write {example}.");
        var alike = entry.EnumerateObject().Where(field => Whole("a key", () => field.Name).Trim().Equals(key, StringComparison.OrdinalIgnoreCase)).ToArray();
        var found = alike.Any(field => field.Name == key) ? [.. alike.Where(field => field.Name == key)] : alike;
        if (found.Skip(1).Any(field => field.Value.GetRawText() != found[0].Value.GetRawText()))
            throw Refusal($"\"{key}\" appears twice, with different values.");
        return found.Length > 0 ? found[0].Value : null;
    }

    private string TextOf(JsonElement value, string name, bool mayBeNumber, bool mayBeEmpty)
    {
        var text = value.ValueKind switch
        {
            JsonValueKind.String => Whole(name, () => value.GetString()!),
            JsonValueKind.Number when mayBeNumber => value.GetRawText(),
            _ => throw Refusal($"{name} is {Shown(value)}; it must be a string in double quotes."),
        };
        return mayBeEmpty || !string.IsNullOrWhiteSpace(text) ? text : throw Refusal($"{name} is empty.");
    }

    /// <summary>Half of a surrogate pair is valid JSON, but no text.</summary>
    private string Whole(string name, Func<string> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException)
        {
            throw Refusal($"{name} has half of a surrogate pair (\\ud800 to \\udfff).");
        }
    }

    public InvalidDataException Refusal(string cause) => new($"{place}: {cause}");

    private static string Shown(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => "a list",
        JsonValueKind.Object => "an object",
        JsonValueKind.String => "a string",
        JsonValueKind.Number => $"the number {Short(value.GetRawText())}",
        _ => value.GetRawText(),
    };

    private static string Short(string text) => text.Length <= MaxShown ? text : text[..MaxShown] + "...";
}
