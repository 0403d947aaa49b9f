using System.Globalization;
using System.Net;
using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Builtins;

/// <summary>Jinja's filters that make something of one value; <see cref="ListFilters"/> has those of lists.</summary>
internal static class Filters
{
    private static readonly Dictionary<string, Func<Arguments, object?>> All = new(ListFilters.All)
    {
        ["string"] = Text,
        ["safe"] = a => a.Values[0],
        ["e"] = a => WebUtility.HtmlEncode(Text(a)),
        ["escape"] = a => WebUtility.HtmlEncode(Text(a)),
        ["upper"] = a => Text(a).ToUpperInvariant(),
        ["lower"] = a => Text(a).ToLowerInvariant(),
        ["capitalize"] = a => Methods.Capitalized(Text(a)),
        ["title"] = a => Methods.Titled(Text(a)),
        ["trim"] = a => a[1, "chars"] is string letters ? Text(a).Trim([.. letters]) : Text(a).Trim(),
        ["replace"] = a => Methods.Replaced(a.Runtime, Text(a), a.Text(1, "old"), a.Text(2, "new"), a.Integer(3, "count", -1)),
        ["format"] = a => Formats.Percent(a.Runtime, Text(a), a.Named.Count > 0 ? Dictionary(a.Named) : new TupleValue(a.Values.Skip(1))),
        ["indent"] = Indent,
        ["wordcount"] = a => (long)Text(a).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length,
        ["truncate"] = Truncate,
        ["center"] = a => a.Integer(1, "width", 80) is var width && Text(a) is var text ? Padded(a.Runtime, text, width) : null,
        ["urlencode"] = a => Uri.EscapeDataString(Text(a)),
        ["default"] = Default,
        ["d"] = Default,
        ["int"] = a => Truth.Number(a.Values[0]) is long whole ? whole : Real(a) is { } real && Math.Abs(real) < long.MaxValue ? (long)real : a[1, "default", 0L],
        ["float"] = a => Real(a) ?? a[1, "default", 0.0],
        ["abs"] = a => Truth.Compare(a.Values[0], 0L) < 0 ? Operators.Apply(a.Runtime, "-", 0L, a.Values[0]) : a.Values[0],
        ["round"] = Round,
        ["length"] = Length,
        ["count"] = Length,
        ["tojson"] = a => Texts.Json(
            a.Values[0], a.Runtime.Budget, a[1, "indent"] is null ? null : (int)Math.Clamp(a.Integer(1, "indent"), 0, 16),
            Separator(a, 0), Separator(a, 1), a.Flag(int.MaxValue, "ensure_ascii"), a.Flag(int.MaxValue, "sort_keys")),
        ["from_json"] = a => JsonValues.Parse(Text(a), a.Runtime.Budget),
        ["attr"] = a => (a.Values[0] is DictionaryValue ? null : (object?)Methods.Find(a.Values[0], a.Text(1, "name"))) ?? new Undefined("There is no such attribute."),
    };

    /// <exception cref="TemplateException">There is none of that name.</exception>
    public static Func<Arguments, object?> Find(string name) => All.GetValueOrDefault(name) ?? throw new TemplateException($"There is no filter '{name}'.");

    public static bool Exists(string name) => All.ContainsKey(name);

    private static string Text(Arguments a) => a.Runtime.Text(a.Values[0]);

    /// <summary>A number, or one that a text says.</summary>
    private static double? Real(Arguments a) =>
        Truth.Number(a.Values[0]) is not null ? Truth.Real(a.Values[0]) : double.TryParse(Text(a), CultureInfo.InvariantCulture, out var read) ? read : null;

    private static object? Default(Arguments a) => a.Values[0] is Undefined || (a.Flag(2, "boolean") && !Truth.Of(a.Values[0])) ? a[1, "default_value", ""] : a.Values[0];

    private static object Length(Arguments a) => a.Values[0] is Undefined ? 0L : (long)a.Runtime.Items(a.Values[0]).Count;

    private static string? Separator(Arguments a, int index) => a[int.MaxValue, "separators"] is TupleValue { Count: 2 } separators ? a.Runtime.Text(separators[index]) : null;

    private static DictionaryValue Dictionary(IEnumerable<KeyValuePair<string, object?>> pairs)
    {
        var dictionary = new DictionaryValue();
        foreach (var (key, value) in pairs)
            dictionary[key] = value;
        return dictionary;
    }

    private static object Indent(Arguments a)
    {
        var (isFirst, isBlank) = (a.Flag(2, "first"), a.Flag(3, "blank"));
        var indent = a[1, "width", 4L] is string given ? given : Padded(a.Runtime, "", a.Integer(1, "width", 4));
        var lines = Text(a).Split('\n');
        a.Runtime.Budget.Make((long)lines.Length * indent.Length);
        return string.Join('\n', lines.Select((line, i) => (i > 0 || isFirst) && (isBlank || line.Length > 0) ? indent + line : line));
    }

    private static string Padded(Runtime runtime, string text, long width)
    {
        runtime.Budget.Make(Math.Max(0, width));
        return text.PadLeft(text.Length + (int)Math.Max(0, (width - text.Length) / 2)).PadRight((int)Math.Max(0, width));
    }

    private static object Truncate(Arguments a)
    {
        var (text, length, end) = (Text(a), a.Integer(1, "length", 255), a.Text(3, "end", "..."));
        if (text.Length <= length + a.Integer(4, "leeway", 5))
            return text;
        var cut = text[..(int)Math.Clamp(length - end.Length, 0, text.Length)];
        return (a.Flag(2, "killwords") || cut.LastIndexOf(' ') < 0 ? cut : cut[..cut.LastIndexOf(' ')]) + end;
    }

    private static object Round(Arguments a)
    {
        if (Truth.Number(a.Values[0]) is null)
            throw new TemplateException("Only numbers are rounded.");
        var scale = Math.Pow(10, Math.Clamp(a.Integer(1, "precision"), -15, 15));
        var value = Truth.Real(a.Values[0]) * scale;
        return a.Text(2, "method", "common") switch
        {
            "ceil" => Math.Ceiling(value),
            "floor" => Math.Floor(value),
            _ => Math.Round(value, MidpointRounding.ToEven),
        } / scale;
    }
}
