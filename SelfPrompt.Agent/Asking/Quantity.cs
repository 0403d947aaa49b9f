using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace SelfPrompt.Agent.Asking;

internal enum Unit { None, Percent, Seconds, Bytes }

/// <summary>A number in a text: digits of any script, or English words.</summary>
/// <param name="Value">NaN for what must match letter by letter, such as a date, <c>q8_0</c> or "hundreds".</param>
/// <param name="Step">What its last digit is worth.</param>
/// <param name="Scale">Of its unit, such as 60 for minutes.</param>
internal sealed partial record Quantity(string Text, double Value = double.NaN, double Step = 1, Unit Unit = Unit.None, double Scale = 1)
{
    private const string Ones = "zero|one|two|three|four|five|six|seven|eight|nine|ten|eleven|twelve|thirteen|fourteen|fifteen|sixteen|"
        + "seventeen|eighteen|nineteen";

    private const string Tens = "twenty|thirty|forty|fifty|sixty|seventy|eighty|ninety";
    private const string Large = "dozen|hundred|thousand|million|billion|trillion", Word = $@"(?:{Ones}|{Tens}|{Large})\b";

    private const string Pattern = $$"""
        (?<pronoun> (?<=\b(?:the|this|that|no|each|which|other|slowest|newest)\ )one\b(?!\ (?:{{Large}}|second|minute|hour))
            | \bone(?=\ (?:of|another)\b) )
        | (?<literal> \d{4}-\d\d-\d\d | \d+(?:[:/]\d+)+(?:\ ?pm\b)? | \d+\ ?[ap]m\b | \d+e[+-]?\d+ | (?<![a-z])[a-z_]+\d[a-z\d_]*
            | \b(?:half|halve[ds]?|(?:doubl|tripl|quadrupl)(?:e[ds]?|ing)|(?:quarter|third|fourth|fifth|sixth|seventh|eighth|ninth|tenth)s?
                | (?:ten|{{Large}})s | (?:{{Ones}}|{{Tens}}|{{Large}})fold)\b
            | [\p{No}\p{Nl}零一二两三四五六七八九十百千万億亿半]+ )
        | (?: (?<digits> \d{1,3}(?:[,'\ ]\d{3}(?!\d))+(?:\.\d+)? | \d+(?:[.,]\d+)* | (?<![\w.])\.\d+ ) (?:\ ?(?<large>k|{{Large}})\b)?
            | \b(?<words> {{Word}}(?:(?:[\ -]|(?<={{Large}})\ and\ ){{Word}})* | twice\b | thrice\b | an?(?=\ (?:minute|hour)\b) ) )
          (?: [\ -]*(?<unit> % | (?:per\ ?cent|ms|(?:millisecond|second|sec|minute|min|hour|hr|day|week)s?|[smh]|[kmgt]i?b)\b ) )?
        """;

    public static IEnumerable<Quantity> AllIn(string text) =>
        Numbers().Matches(Normalize(text)).Where(match => !match.Groups["pronoun"].Success).Select(Of);

    private static Quantity Of(Match match)
    {
        if (match.Groups["literal"].Success)
            return new(match.Value.TrimStart('0'));
        var (value, step) = match.Groups["digits"] is { Success: true } digits ? OfDigits(digits.Value) : OfWords(match.Groups["words"].Value);
        var (factor, (unit, scale)) = (FactorOf(match.Groups["large"].Value), UnitOf(match.Groups["unit"].Value));
        return value * factor < 1e18 ? new(match.Value, value * factor, step * factor, unit, scale) : new(match.Value);
    }

    /// <summary>As in English. A comma is a decimal point only where it cannot group thousands.</summary>
    private static (double Value, double Step) OfDigits(string digits)
    {
        var plain = (digits[0] == '0' ? digits : Grouping().Replace(digits, "")).Replace(',', '.');
        return double.TryParse(plain, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
            ? (value, plain.Contains('.') ? Math.Pow(10, plain.IndexOf('.') + 1 - plain.Length) : 1)
            : (double.NaN, 1);
    }

    private static (double Value, double Step) OfWords(string words)
    {
        var (total, group) = (0.0, 0.0);
        foreach (var word in words.Split(' ', '-'))
            if (FactorOf(word) is > 1 and var factor)
                (total, group) = factor < 1000 ? (total, Math.Max(1, group) * factor) : (total + Math.Max(1, group) * factor, 0);
            else
                group += word switch
                {
                    "and" => 0,
                    "a" or "an" => 1,
                    "twice" => 2,
                    "thrice" => 3,
                    _ => Array.IndexOf(Tens.Split('|'), word) is >= 0 and var tens ? 20 + 10 * tens : Array.IndexOf(Ones.Split('|'), word),
                };
        return (total + group, 1);
    }

    private static double FactorOf(string word) =>
        word switch { "dozen" => 12, "hundred" => 100, "k" or "thousand" => 1e3, "million" => 1e6, "billion" => 1e9, "trillion" => 1e12, _ => 1 };

    private static (Unit, double) UnitOf(string word) => word switch
    {
        "" => (Unit.None, 1),
        ['%' or 'p', ..] => (Unit.Percent, 1),
        [var size, .., 'b'] => (Unit.Bytes, Math.Pow(1024, "kmgt".IndexOf(size) + 1)),
        "ms" or ['m', 'i', 'l', ..] => (Unit.Seconds, 0.001),
        _ => (Unit.Seconds, word[0] switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86_400, _ => 604_800 }),
    };

    /// <summary>Lower case, with ASCII digits and separators. Markdown's marks must not part a number from its unit.</summary>
    private static string Normalize(string text) => string.Concat(text.ToLowerInvariant().EnumerateRunes().Select(rune => rune.Value switch
    {
        '*' or '`' => "",
        '٫' or '．' => ".",
        '٬' => ",",
        '’' => "'",
        '٪' or '％' => "%",
        _ when Rune.IsDigit(rune) || (Rune.IsNumber(rune) && !rune.IsBmp) => Rune.GetNumericValue(rune).ToString(CultureInfo.InvariantCulture),
        _ => Rune.GetUnicodeCategory(rune) == UnicodeCategory.SpaceSeparator ? " " : rune.ToString(),
    }));

    [GeneratedRegex(Pattern, RegexOptions.IgnorePatternWhitespace, 1000)]
    private static partial Regex Numbers();

    [GeneratedRegex(@"[,' ](?=\d{3}(?!\d))", RegexOptions.None, 1000)]
    private static partial Regex Grouping();
}
