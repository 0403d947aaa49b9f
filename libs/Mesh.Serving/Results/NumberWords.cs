using System.Text.RegularExpressions;
using Fractions;

namespace Mesh.Serving.Results;

/// <summary>Reads English numbers such as "two hundred and five" or "three quarters", and the words that scale a number.</summary>
internal static partial class NumberWords
{
    private const string Ones = "zero|one|two|three|four|five|six|seven|eight|nine";
    private const string Teens = "ten|eleven|twelve|thirteen|fourteen|fifteen|sixteen|seventeen|eighteen|nineteen";
    private const string Tens = "twenty|thirty|forty|fifty|sixty|seventy|eighty|ninety";
    private const string Parts = "half|third|fourth|fifth|sixth|seventh|eighth|ninth|tenth";
    private const string Large = "hundred|thousand|million|billion|trillion";

    private static readonly string[] SmallWords = $"{Ones}|{Teens}".Split('|'), TenWords = Tens.Split('|'), PartWords = Parts.Split('|');

    /// <param name="at">Moves behind the number, if there is one.</param>
    public static Fraction? Read(string text, ref int at)
    {
        if (Number.Match(text, at) is not { Success: true, Groups: var groups } found)
            return null;
        Fraction total = 0, group = 0;
        foreach (var word in WordsOf("word"))
            (total, group) = word switch
            {
                "a" or "an" => (total, 1),
                "half" => (total, new Fraction(1, 2)),
                "hundred" => (total, group * 100),
                _ when ScaleOf(word) is { } scale => total < scale ? ((total + group) * scale, 0) : (total + (group * scale), 0),
                _ => (total, group + (TenWords.Contains(word) ? 20 + (10 * Array.IndexOf(TenWords, word)) : Array.IndexOf(SmallWords, word))),
            };
        foreach (var (i, digit) in WordsOf("digit").Index())
            group += Fraction.Pow(10, -1 - i) * Array.IndexOf(SmallWords, digit);
        at += found.Length;
        return (total + group) / WordsOf("part").Select(part => part == "quarter" ? 4 : Array.IndexOf(PartWords, part) + 2).FirstOrDefault(1);

        IEnumerable<string> WordsOf(string name) => groups[name].Captures.Select(word => word.Value.ToLowerInvariant());
    }

    /// <param name="word">In lower case.</param>
    public static Fraction? ScaleOf(string word) => word switch
    {
        "dozen" or "dozens" => 12,
        "hundred" => 100,
        "thousand" or "tausend" or "тыс" or "тысяч" => 1000,
        "万" => 10_000,
        "lakh" or "lakhs" => 100_000,
        "million" or "millions" or "millionen" or "millones" or "milioni" or "milhões" or "mio" or "mln" or "млн" => 1_000_000,
        "crore" or "crores" => 10_000_000,
        "亿" => 100_000_000,
        "billion" or "bn" or "milliarden" or "milliards" or "mrd" or "млрд" => 1_000_000_000,
        "trillion" => 1_000_000_000_000,
        "quadrillion" => 1_000_000_000_000_000,
        _ => (Fraction?)null,
    };

    private const string Small = $@"(?:(?<word>{Tens})(?:[- ](?<word>{Ones}))?|(?<word>{Teens}|{Ones}))\b";

    [GeneratedRegex($@"\G(?:(?<word>a|{Ones})[- ](?<part>{Parts}|quarter)s?\b(?: of an?\b)?|(?<word>half)\b(?: an?\b)?"
        + $@"|(?:{Small}|(?<word>an?)(?= (?:{Large}|dozen|(?<=^an )hour|\w+ and a half)\b))"
        + $@"(?: (?<word>{Large})\b(?:,? (?:and )?{Small})?){{0,10}}(?: point(?: (?<digit>{Ones})\b){{1,20}})?)",
        RegexOptions.IgnoreCase)]
    private static partial Regex Number { get; }
}
