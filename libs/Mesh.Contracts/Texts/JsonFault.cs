using System.Text.Json;
using System.Text.RegularExpressions;

namespace Mesh.Contracts.Texts;

/// <summary>Why JSON could not be read, for whoever wrote it: the line, the field, what it says and what is allowed. The serializer's own messages are for programmers.</summary>
public static partial class JsonFault
{
    private const int MostShown = 40;

    /// <param name="fault">What the serializer or the reader threw.</param>
    /// <param name="json">What was read, if it is at hand.</param>
    public static string Of(Exception fault, string? json = null)
    {
        var at = fault as JsonException;
        var field = at?.Path is { Length: > 1 } path ? path.TrimStart('$').TrimStart('.') : null;
        var reason = Reason(fault.Message, field, at?.Path is { } where && json is not null ? ValueAt(json, where) : null);
        // One line of JSON, as on a command line or in a message, has no line to name.
        return at?.LineNumber is { } line && json?.TrimEnd().Contains('\n') == true ? $"line {line + 1}: {reason}" : reason;
    }

    private static string Reason(string message, string? field, string? value)
    {
        var name = field is null ? "it" : $"'{field}'";
        if (Wrong().Match(message) is { Success: true } wrong)
            return $"{name} is {value ?? "something else"}; it must be {Expected.InPlaceOf(value?.Trim('"'), wrong.Groups[1].Value, JsonNamingPolicy.SnakeCaseLower)}.";
        if (Unknown().Match(message) is { Success: true } unknown)
            return $"there is no field '{unknown.Groups[1].Value}'{(field is null || field == unknown.Groups[1].Value ? "" : $" at {name}")}.";
        if (Missing().Match(message) is { Success: true } missing)
            return $"{(field is null ? "" : $"{name}: ")}{missing.Groups[1].Value.TrimEnd('.')} is missing.";
        if (Null().Match(message) is { Success: true } none)
            return $"'{none.Groups[1].Value}' is null; it must have a value.";
        if (Kind().Match(message) is { Success: true } kind)
            return $"there is no kind '{kind.Groups[1].Value}'.";
        if (message.Contains("type discriminator", StringComparison.Ordinal))
            return "its field 'kind' is missing.";
        if (message.Contains("isFinalBlock", StringComparison.Ordinal))
            return "it is empty.";
        message = Place().Replace(message, "").Replace(" Change the reader options.", "").Replace(" in this mode", "");
        return field is null ? message : $"{name}: {message}";
    }

    /// <summary>What stands at a path as the serializer writes it; null where nothing does.</summary>
    private static string? ValueAt(string json, string path)
    {
        try
        {
            using var document = JsonDocument.Parse(json, JsonFile.Syntax);
            var value = document.RootElement;
            foreach (Match step in Step().Matches(path))
                value = step.Groups["index"] is { Success: true } index ? value[int.Parse(index.ValueSpan, null)] : value.GetProperty(step.Groups["name"].Value);
            var text = value.GetRawText();
            return text.Length <= MostShown ? text : text[..MostShown] + "...";
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException or KeyNotFoundException or IndexOutOfRangeException or OverflowException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"could not be converted to (\S+?)\.( |$)")]
    private static partial Regex Wrong();

    [GeneratedRegex(@"The JSON property '(.*?)' could not be mapped")]
    private static partial Regex Unknown();

    [GeneratedRegex(@"missing required properties including: (.*?)\.?( Path:|$)")]
    private static partial Regex Missing();

    [GeneratedRegex(@"(?:parameter|field) '(.*?)' on type .* doesn't allow")]
    private static partial Regex Null();

    [GeneratedRegex(@"unrecognized type discriminator id '(.*?)'")]
    private static partial Regex Kind();

    [GeneratedRegex(@" (Path: |LineNumber: ).*$", RegexOptions.Singleline)]
    private static partial Regex Place();

    [GeneratedRegex(@"\.(?<name>[^.\[\]]+)|\[(?<index>\d+)\]|\['(?<name>.*?)'\]")]
    private static partial Regex Step();
}
