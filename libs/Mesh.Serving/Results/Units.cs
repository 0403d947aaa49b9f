using System.Globalization;
using System.Text.RegularExpressions;
using Fractions;

namespace Mesh.Serving.Results;

/// <summary>Reads units such as "km", "square feet", "m/s^2" and "dollars an hour".</summary>
internal static partial class Units
{
    private const int MaxName = 20, MaxParts = 5;

    private static readonly Dictionary<string, Unit> Symbols = [], Names = new(StringComparer.OrdinalIgnoreCase);
    private static readonly HashSet<string> Money = [];
    private static readonly Unit One = new("", 1, []);

    static Units()
    {
        foreach (var entry in UnitTable.Entries.Split(';', '\n'))
            Define(entry.Trim());
        foreach (var entry in UnitTable.Currencies.Split(';', '\n'))
            Money.Add(Define(entry.Trim()).Name);
    }

    /// <summary>Whether people write the first unit when they mean the second. Null is no unit.</summary>
    public static bool IsShortFor(string? brief, string? full) => (brief, full) switch
    {
        (_, null) => false,
        (null, _) or ("°" or "C", "°C") or ("°" or "F", "°F") or ("pounds", "GBP") or ("tons", "t") or ("¥", "JPY" or "CNY") => true,
        _ when full.StartsWith($"{brief}, ", StringComparison.Ordinal) || full.EndsWith($" {brief}", StringComparison.Ordinal) => true,
        _ => full.Split('/') is [var above, var below] && above == brief && (Money.Contains(brief) || below is "day" or "week" or "month" or "year"),
    };

    /// <summary>The symbol of a currency, as it stands before a number.</summary>
    /// <param name="at">Moves behind it, if there is one.</param>
    public static Unit? ReadCurrency(string text, ref int at)
    {
        if (Currency.Match(text, at) is not { Success: true } found || !Symbols.TryGetValue(found.Groups[1].Value, out var unit) || !Money.Contains(unit.Name))
            return null;
        at += found.Length;
        return unit;
    }

    /// <param name="at">The end of a number. Moves behind the unit, if there is one.</param>
    /// <param name="unit">The currency before the number.</param>
    public static Unit? Read(string text, ref int at, Unit? unit = null)
    {
        for (var part = 0; part < MaxParts; part++)
        {
            var before = Before.Match(text, at);
            var (end, divides) = (at + before.Length, before.Groups["per"].Success);
            if (ReadName(text, ref end) is not { } next || (unit is null && (divides || before.Groups["times"].Success)))
                break;
            var after = After.Match(text, end);
            var power = after.Groups["power"].Success ? int.Parse(after.Groups["power"].Value, CultureInfo.InvariantCulture) : Has("square") ? 2 : Has("cube") ? 3 : 1;
            // "$5 CAD" names one currency twice.
            unit = (unit is null || (Money.Contains(next.Name) && !divides) ? One : unit).Times(next, divides ? -power : power);
            at = end + after.Length;

            bool Has(string group) => before.Groups[group].Success || after.Groups[group].Success;
        }
        return unit;
    }

    private static Unit? ReadName(string text, ref int at)
    {
        for (var end = Math.Min(text.Length, at + MaxName); end > at; end--)
        {
            if (end < text.Length && char.IsLetter(text[end - 1]) && char.IsLetter(text[end]) && text[end] < '\u2e80')
                continue;
            var name = text[at..end].Replace(' ', '_').Replace('-', '_');
            if ((Symbols.TryGetValue(name, out var unit) || Names.TryGetValue(name, out unit)) && !NoUnit.IsMatch(text, at)
                && !(name.Contains('/') && text.AsSpan(end) is ['^', ..]))
            {
                at = end;
                return unit;
            }
        }
        return null;
    }

    private static Unit Define(string entry)
    {
        string[][] parts = [.. entry.TrimStart('*').Split(',', '=').Select(part => part.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        var unit = parts.Length == 2 ? Unit.Base(parts[0][0]) : parts[2].Select(factor => factor.Split('^')).Aggregate(One, (product, factor) => product.Times(
            Numerals.ValueOf(factor[0]) is { } number ? One with { Factor = number } : Symbols[factor[0]],
            factor is [_, var power] ? int.Parse(power, CultureInfo.InvariantCulture) : 1));
        foreach (var prefix in (entry[0] == '*' ? UnitTable.Prefixes : []).Append((Symbol: "", Name: "", Exponent: 0)))
        {
            var scaled = unit with { Name = prefix.Symbol + parts[0][0].Replace('_', ' '), Factor = unit.Factor * Fraction.Pow(10, prefix.Exponent) };
            foreach (var symbol in parts[0])
                Symbols[prefix.Symbol + symbol] = scaled;
            foreach (var name in parts[1].Select(name => prefix.Name + name))
                Names[name] = Names[name + (name is "inch" or "dólar" ? "es" : "s")] = scaled;
        }
        return Symbols[parts[0][0]];
    }

    [GeneratedRegex(@"\G(?:([A-Z]{3}) ?\$?|(?<1>[A-Z]{0,2}\p{Sc}|Rs\.?) ?)(?=-?\.?[0-9])")]
    private static partial Regex Currency { get; }

    [GeneratedRegex(@"\G(?:(?<per> ?/ ?| (?:per(?! cent\b| mille\b)|an?|each|every|pro|par|por) )|(?<times> ?(?:[·⋅*]|\\cdot) ?)"
        + @"|-(?=\p{L}{2})| (?:more|extra|additional|full) | ?)(?:(?<square>square |sq\.? ?)|(?<cube>cubic |cu\.? ))?")]
    private static partial Regex Before { get; }

    [GeneratedRegex(@"\G(?:\^(?<power>-?[1-4])\b|(?<=m)(?<power>[23])\b|(?<square> squared)|(?<cube> cubed))?")]
    private static partial Regex After { get; }

    /// <summary>"5 in total", "5 t-shirts" and "2sec(x)".</summary>
    [GeneratedRegex(@"\G(?:in[ -](?!(?:long|tall|wide|high|deep)\b)[\w$]|[A-Za-z]-[A-Za-z]{3}|sec[(^]|[A-Za-z]\()")]
    private static partial Regex NoUnit { get; }
}
