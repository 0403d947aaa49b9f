using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Mesh.Tool.Models;

/// <summary>Ollama's Modelfile, read into the body of <c>POST /api/create</c>.</summary>
internal sealed partial class Modelfile
{
    private const string Triple = "\"\"\"";

    /// <summary>Without the model's name, its parent and its adapters.</summary>
    public JsonObject Body { get; } = [];

    public string From { get; private set; } = "";

    /// <summary>Paths, as they are written.</summary>
    public List<string> Adapters { get; } = [];

    /// <exception cref="FormatException">It says which line is wrong.</exception>
    public static Modelfile Parse(string text)
    {
        var (file, lines) = (new Modelfile(), text.Replace("\r\n", "\n").Split('\n', '\r'));
        for (var next = 0; next < lines.Length;)
        {
            var (number, line) = (next + 1, lines[next++].TrimStart());
            if (line is "" or ['#', ..])
                continue;
            if (Instruction().Match(line) is not { Success: true, Groups: [_, { Value: var word }, { Value: var key }, { Value: var value }] })
                throw new FormatException($"Line {number} is not an instruction with a value. Put a text of several lines between {Triple} and {Triple}.");
            var quote = value.StartsWith(Triple, StringComparison.Ordinal) ? Triple : value.StartsWith('"') ? "\"" : "";
            List<string> parts = [value[quote.Length..]];
            while (!parts[^1].TrimEnd().EndsWith(quote, StringComparison.Ordinal))
                parts.Add(next < lines.Length ? lines[next++] : throw new FormatException($"The {quote} of line {number} is never closed."));
            if (!file.Add(word.ToUpperInvariant(), key, string.Join('\n', parts).TrimEnd()[..^quote.Length]))
                throw new FormatException($"Line {number} has {$"{word} {key}".TrimEnd()}, which the mesh does not know. "
                    + "Use one FROM, and SYSTEM, PARAMETER, MESSAGE user, MESSAGE assistant, ADAPTER, TEMPLATE or LICENSE.");
        }
        return file.From.Length > 0 ? file : throw new FormatException("It has no line FROM, which names the model to begin with.");
    }

    private bool Add(string word, string key, string value)
    {
        switch (word, key.ToLowerInvariant())
        {
            case ("FROM", _) when From.Length == 0:
                From = value;
                break;
            case ("ADAPTER", _):
                Adapters.Add(value);
                break;
            case ("SYSTEM" or "TEMPLATE" or "RENDERER" or "PARSER" or "REQUIRES", _):
                Body[word.ToLowerInvariant()] = value;
                break;
            case ("LICENSE" or "CAPABILITY", _):
                ListOf(Body, word == "LICENSE" ? "license" : "capabilities").Add((JsonNode)value);
                break;
            case ("MESSAGE", ("system" or "user" or "assistant") and var role):
                ListOf(Body, "messages").Add((JsonNode)new JsonObject { ["role"] = role, ["content"] = value });
                break;
            case ("PARAMETER", "stop"):
                ListOf(Body["parameters"] ??= new JsonObject(), "stop").Add((JsonNode)value);
                break;
            case ("PARAMETER", { Length: > 0 } name):
                (Body["parameters"] ??= new JsonObject())[name] =
                    decimal.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number
                    : bool.TryParse(value, out var flag) ? flag : (JsonNode)value;
                break;
            default:
                return false;
        }
        return true;
    }

    private static JsonArray ListOf(JsonNode parent, string name) => (JsonArray)(parent[name] ??= new JsonArray());

    /// <summary>A word, for PARAMETER and MESSAGE a second one, and the value.</summary>
    [GeneratedRegex(@"\A([A-Za-z]+)\s+(?:(?<=\A(?i:parameter|message)\s+)(\w+)\s+)?(\S.*)\z", RegexOptions.None, matchTimeoutMilliseconds: 2000)]
    private static partial Regex Instruction();
}
