using System.Globalization;
using System.Text.RegularExpressions;

namespace Architecture.Tests.Settings;

/// <summary>A property that configuration sets, as its source describes it.</summary>
internal sealed partial record OptionClass(string Name, string Default, string Text)
{
    public static IEnumerable<OptionClass> Read(string file) =>
        from Match property in Property().Matches(File.ReadAllText(Path.Combine(Repository.Root, file)).ReplaceLineEndings("\n"))
        let text = Plain(property.Groups["text"].Value)
        where !text.Contains("No setting:", StringComparison.Ordinal)
        let range = property.Groups["range"] is { Success: true } limits && !limits.Value.Contains("MaxValue", StringComparison.Ordinal) ? $" {Limit(limits.Value, 0)} to {Limit(limits.Value, 1)}." : ""
        select new OptionClass(property.Groups["name"].Value, DefaultOf(property.Groups["type"].Value, property.Groups["default"].Value), text + range);

    /// <summary>As a person writes it: 00:01:00 for TimeSpan.FromMinutes(1), 4194304 for 4 &lt;&lt; 20.</summary>
    private static string DefaultOf(string type, string value)
    {
        value = value.Trim();
        if (Time().Match(value) is { Success: true } time)
        {
            var count = double.Parse(time.Groups["count"].Value, CultureInfo.InvariantCulture);
            return Code(Short(time.Groups["unit"].Value switch
            {
                "Milliseconds" => TimeSpan.FromMilliseconds(count),
                "Seconds" => TimeSpan.FromSeconds(count),
                "Minutes" => TimeSpan.FromMinutes(count),
                "Hours" => TimeSpan.FromHours(count),
                _ => TimeSpan.FromDays(count),
            }));
        }
        if (Shift().Match(value) is { Success: true } shift)
            return Code($"{long.Parse(shift.Groups[1].Value) << int.Parse(shift.Groups[2].Value)}");
        return value switch
        {
            "" when type is "int" or "long" or "double" => Code("0"),
            "" when type == "bool" => Code("false"),
            "" when type == "OnLeaseLost" => Code("readonly"),
            "" or "[]" or "\"\"" => "",
            _ => Code(value.Replace("_", "").Trim('"').Split('.') is [_, var member] && char.IsLetter(member[0]) ? member : value.Replace("_", "").Trim('"')),
        };
    }

    private static string Short(TimeSpan time) => time.ToString(time.Milliseconds == 0 ? "c" : @"hh\:mm\:ss\.fff", CultureInfo.InvariantCulture);

    private static string Code(string text) => $"`{text}`";

    private static string Limit(string range, int index) => range.Split(", ")[index].Trim('"').Replace("_", "");

    private static string Plain(string comment)
    {
        var text = Reference().Replace(Line().Replace(comment, " "), match => $"`{match.Groups[1].Value.Split('.')[^1]}`").Replace("<c>", "`").Replace("</c>", "`").Replace("&lt;", "<");
        return Spaces().Replace(text, " ").Trim();
    }

    [GeneratedRegex("""
        (?:    /// <summary>(?<text>(?:(?!</summary>)[\s\S])*)</summary>\n)?(?:    \[(?!(?:Time)?Range).*\]\n)*(?:    \[(?:Time)?Range\((?<range>.*)\)\]\n)?    public (?<type>[\w<>?]+) (?<name>\w+) \{ get; (?:set|init); \}(?: = (?<default>.*);)?
        """)]
    private static partial Regex Property();

    [GeneratedRegex(@"^TimeSpan\.From(?<unit>\w+)\((?<count>[\d.]+)\)$")]
    private static partial Regex Time();

    [GeneratedRegex(@"^(\d+)L? << (\d+)$")]
    private static partial Regex Shift();

    [GeneratedRegex("<see cref=\"(.*?)\"/>")]
    private static partial Regex Reference();

    [GeneratedRegex(@"\n *///")]
    private static partial Regex Line();

    [GeneratedRegex(" +")]
    private static partial Regex Spaces();
}
