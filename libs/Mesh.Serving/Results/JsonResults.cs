using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Mesh.Chat.Tools;

namespace Mesh.Serving.Results;

/// <summary>Compares JSON by value: white space, escapes, the order of keys and the spelling of numbers do not count.</summary>
internal static class JsonResults
{
    /// <summary>An object or a list that is the whole answer, its only block of code, or all that follows a colon. Null for any other answer.</summary>
    public static AnswerResult? OfText(string text)
    {
        var start = text.AsSpan().IndexOfAny('{', '[');
        var json = start == 0 ? text
            : text.Split("```", 4) is [_, var block, _] ? (block.StartsWith("json", StringComparison.OrdinalIgnoreCase) ? block[4..] : block).Trim()
            : start > 0 && text.AsSpan(0, start).TrimEnd() is [.., ':'] ? text[start..]
            : "";
        return json is ['{' or '[', ..] && Canonical(json) is { } value ? new(ResultKind.Json, value) : null;
    }

    /// <summary>Parallel calls may come in any order.</summary>
    public static AnswerResult OfCalls(IEnumerable<ToolCall> calls) => new(ResultKind.Calls, string.Join(' ', calls.Select(call =>
    {
        var arguments = Encoding.UTF8.GetString(call.Arguments);
        var value = call.IsCustom ? null : Canonical(arguments.Length == 0 ? "{}" : arguments);
        return $"{(call.Namespace is null ? "" : call.Namespace + ".")}{call.Name}({value ?? Quoted(arguments)})";
    }).Order(StringComparer.Ordinal)));

    /// <returns>Null: it is not JSON, or has half of a surrogate pair.</returns>
    private static string? Canonical(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return Canonical(document.RootElement);
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static string Canonical(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object =>
            $"{{{string.Join(',', value.EnumerateObject().OrderBy(one => one.Name, StringComparer.Ordinal).Select(one => $"{Quoted(one.Name)}:{Canonical(one.Value)}"))}}}",
        JsonValueKind.Array => $"[{string.Join(',', value.EnumerateArray().Select(Canonical))}]",
        JsonValueKind.String => Quoted(value.GetString()!),
        JsonValueKind.Number => Numerals.Canonical(value.GetRawText()) ?? value.GetRawText(),
        _ => value.GetRawText(),
    };

    private static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
}
