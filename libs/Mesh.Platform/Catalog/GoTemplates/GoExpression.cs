using System.Text.Json;

namespace Mesh.Platform.Catalog.GoTemplates;

/// <summary>Translates a pipeline of a Go template into a Jinja expression.</summary>
/// <param name="find">Gives the Jinja name of a variable, or for an empty text that of the dot.</param>
internal sealed class GoExpression(string[] words, Func<string, string> find)
{
    private const int MaxWords = 128, MaxLength = 64 << 10, MaxShown = 32;

    private static readonly Dictionary<string, string> Comparisons = new() { ["ne"] = "!=", ["lt"] = "<", ["le"] = "<=", ["gt"] = ">", ["ge"] = ">=" };

    private int _at;

    private string? Next => _at < words.Length ? words[_at] : null;

    /// <exception cref="FormatException">As <see cref="GoTemplate.ToJinja"/>.</exception>
    public static string ToJinja(string[] words, Func<string, string> find)
    {
        var expression = words.Length <= MaxWords ? new GoExpression(words, find) : throw new FormatException("it has an action that is too long");
        var jinja = expression.Pipeline();
        return expression.Next is { } extra ? throw Unknown(extra) : jinja;
    }

    public static string Literal(string text) => $"\"{text.Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n").Replace("\r", "\\r")}\"";

    private string Pipeline()
    {
        var value = Command(null);
        while (Next == "|")
        {
            _at++;
            value = Command(value);
        }
        return value;
    }

    private string Command(string? piped)
    {
        if (Next is not [var first, ..] function || !char.IsAsciiLetter(first) || function is "true" or "false" or "nil")
            return piped is null ? Operand() : throw Unknown("|");
        var arguments = new List<string>();
        for (_at++; Next is not (null or "|" or ")");)
            arguments.Add(Operand());
        var call = Call(function, piped is null ? [.. arguments] : [.. arguments, piped]);
        return call.Length <= MaxLength ? $"({call})" : throw new FormatException("it has an action that is too long");
    }

    private string Operand()
    {
        var word = Next ?? throw new FormatException("it lacks a value");
        _at++;
        switch (word[0])
        {
            case '(':
                var inner = Pipeline();
                if (Next != ")")
                    throw new FormatException("it lacks a ')'");
                _at++;
                return inner;
            case '"':
                return Literal(Unquoted(word));
            case '`':
                return Literal(word[1..^1]);
            case '.' or '$':
                var path = word == "." ? [""] : word.Split('.');
                return find(path[0]) + string.Concat(path.Skip(1).Select(field => field is [>= 'A' and <= 'Z', ..] ? $".{field}" : throw Unknown(word)));
            case '-' or (>= '0' and <= '9'):
                return word;
            default:
                return word switch { "true" or "false" => word, "nil" => "none", _ => Call(word, []) };
        }
    }

    private static string Call(string function, string[] arguments) => (function, arguments) switch
    {
        ("and" or "or", [_, ..]) => string.Join($" {function} ", arguments),
        ("not", [var value]) => $"not {value}",
        ("eq", [var value, _, ..]) => $"{value} in [{string.Join(", ", arguments[1..])}]",
        (_, [var left, var right]) when Comparisons.TryGetValue(function, out var sign) => $"{left} {sign} {right}",
        ("len", [var value]) => $"({value} or '') | length",
        ("index", [var list, var index]) => $"{list}[{index}]",
        ("slice", [var list, var from]) => $"{list}[{from}:]",
        ("slice", [var list, var from, var to]) => $"{list}[{from}:{to}]",
        ("print", [_, ..]) => string.Join(" ~ ", arguments),
        ("printf", [['"', .. var format, '"'], .. var values]) when format.Split("%s") is var texts && texts.Length == values.Length + 1 && !texts.Any(t => t.Contains('%')) =>
            string.Join(" ~ ", texts.Select((text, i) => i == 0 ? $"\"{text}\"" : $"{values[i - 1]} ~ \"{text}\"")),
        ("json", [var value]) => $"{value} | tojson",
        ("currentDate", _) => "strftime_now('%Y-%m-%d')",
        _ => throw Unknown(function),
    };

    /// <summary>The usual escapes of Go are those of JSON.</summary>
    private static string Unquoted(string word)
    {
        try
        {
            return JsonSerializer.Deserialize<string>(word)!;
        }
        catch (JsonException)
        {
            throw new FormatException("it has a string with an unknown escape");
        }
    }

    private static FormatException Unknown(string word) => new(word[0] is '"' or '`' ? "it has a misplaced string" : $"it uses '{word[..Math.Min(word.Length, MaxShown)]}'");
}
