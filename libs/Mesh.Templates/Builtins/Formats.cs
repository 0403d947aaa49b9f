using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Builtins;

/// <summary>Python's ways to put values into a text, as far as templates use them.</summary>
internal static partial class Formats
{
    private const int MostWidth = 1000;

    /// <summary><c>"%s of %d" % (a, b)</c>.</summary>
    public static string Percent(Runtime runtime, string format, object? given)
    {
        var values = given is TupleValue several ? several : new TupleValue([given]);
        var next = 0;
        var text = Placeholder().Replace(format, match =>
        {
            if (match.Value == "%%")
                return "%";
            var value = match.Groups["name"] is { Success: true } name ? (given as DictionaryValue)?.GetValueOrDefault(name.Value)
                : next < values.Count ? values[next++] : throw new TemplateException("The format names more values than there are.");
            var width = match.Groups["width"] is { Length: > 0 } digits ? Bounded(digits.Value) : 0;
            var made = Shown(runtime, value, match.Groups["kind"].Value[0], match.Groups["precision"] is { Length: > 0 } places ? Bounded(places.Value) : null);
            return match.Groups["flags"].Value is var flags && flags.Contains('-') ? made.PadRight(width) : made.PadLeft(width, flags.Contains('0') ? '0' : ' ');
        });
        runtime.Budget.Make(text.Length);
        return text;
    }

    /// <summary><c>"{} of {name}".format(a, name=b)</c>, without format specifications.</summary>
    public static string Braces(Arguments arguments, string format)
    {
        var next = 0;
        var text = Field().Replace(format, match =>
        {
            if (match.Value is "{{" or "}}")
                return match.Value[..1];
            var name = match.Groups["name"].Value;
            var place = name.Length == 0 ? next++ : int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var given) ? given : int.MaxValue;
            return arguments.Runtime.Text(arguments[place, name]);
        });
        arguments.Runtime.Budget.Make(text.Length);
        return text;
    }

    /// <summary>As C's strftime, in English.</summary>
    public static string Time(DateTimeOffset time, string format)
    {
        var text = new StringBuilder();
        for (var i = 0; i < format.Length; i++)
        {
            if (format[i] != '%' || i + 1 == format.Length)
            {
                text.Append(format[i]);
                continue;
            }
            var isShort = format[++i] == '-' && i + 1 < format.Length;
            if (isShort)
                i++;
            var part = format[i] switch
            {
                'Y' => "yyyy",
                'y' => "yy",
                'm' => "MM",
                'd' => "dd",
                'e' => "dd",
                'H' => "HH",
                'I' => "hh",
                'M' => "mm",
                'S' => "ss",
                'f' => "ffffff",
                'p' => "tt",
                'B' => "MMMM",
                'b' or 'h' => "MMM",
                'A' => "dddd",
                'a' => "ddd",
                'F' => "yyyy-MM-dd",
                'T' => "HH:mm:ss",
                'D' => "MM/dd/yy",
                'R' => "HH:mm",
                'c' => "ddd MMM d HH:mm:ss yyyy",
                'x' => "MM/dd/yy",
                'X' => "HH:mm:ss",
                _ => null,
            };
            var shown = part is not null ? time.ToString(part, CultureInfo.InvariantCulture) : format[i] switch
            {
                '%' => "%",
                'j' => $"{time.DayOfYear:000}",
                'u' => $"{((int)time.DayOfWeek + 6) % 7 + 1}",
                'w' => $"{(int)time.DayOfWeek}",
                'z' => time.ToString("zzz", CultureInfo.InvariantCulture).Replace(":", ""),
                'Z' => "UTC",
                _ => throw new TemplateException($"Dates have no '%{format[i]}'."),
            };
            text.Append(isShort ? shown.TrimStart('0').PadLeft(1, '0') : format[i] == 'e' ? shown.TrimStart('0').PadLeft(2) : shown);
        }
        return text.ToString();
    }

    private static int Bounded(string digits) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var width) && width <= MostWidth
            ? width
            : throw new TemplateException($"A format is wider than {MostWidth}.");

    private static string Shown(Runtime runtime, object? value, char kind, int? precision) => kind switch
    {
        's' => runtime.Text(value) is var text && precision is { } most && text.Length > most ? text[..most] : runtime.Text(value),
        'r' => runtime.Text(new ListValue([value]))[1..^1],
        _ when Truth.Number(value) is null => throw new TemplateException($"{Texts.KindOf(value)} was given where the format needs a number."),
        'd' or 'i' => Math.Truncate(Truth.Real(value)).ToString("0", CultureInfo.InvariantCulture),
        'x' => ((long)Truth.Real(value)).ToString("x", CultureInfo.InvariantCulture),
        'f' => Truth.Real(value).ToString($"F{Math.Min(precision ?? 6, 99)}", CultureInfo.InvariantCulture),
        _ => throw new TemplateException($"A format has no '%{kind}'."),
    };

    [GeneratedRegex(@"%%|%(\((?<name>\w+)\))?(?<flags>[-0+ #]*)(?<width>\d*)(\.(?<precision>\d+))?(?<kind>[a-zA-Z])")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"\{\{|\}\}|\{(?<name>\w*)\}")]
    private static partial Regex Field();
}
