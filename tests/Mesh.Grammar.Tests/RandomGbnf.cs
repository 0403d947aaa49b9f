using System.Text;

namespace Mesh.Grammar.Tests;

/// <summary>A small grammar at random, as text and as a matcher that tries everything.</summary>
internal sealed class RandomGbnf
{
    private const string Letters = "abé";

    /// <summary>Where a part that begins at a place of a text can end.</summary>
    private delegate IEnumerable<int> Ends(string text, int from);

    private readonly Random _random;
    private readonly (string Written, Ends Ends)[] _rules = new (string, Ends)[3];

    public RandomGbnf(Random random)
    {
        _random = random;
        for (var i = _rules.Length - 1; i >= 0; i--)
            _rules[i] = Part(i, depth: 3);
    }

    public static IEnumerable<string> Texts(int longest) =>
        longest == 0 ? [""] : Texts(longest - 1).SelectMany(t => t.Length == longest - 1 ? Letters.Select(l => t + l).Prepend(t) : [t]);

    public bool Matches(string text) => _rules[0].Ends(text, 0).Contains(text.Length);

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var (i, rule) in _rules.Index())
            text.Append(Name(i)).Append(" ::= ").Append(rule.Written).Append('\n');
        return text.ToString();
    }

    private static string Name(int rule) => rule == 0 ? "root" : $"r-{rule}";

    private (string, Ends) Part(int rule, int depth) => _random.Next(depth == 0 ? 3 : 8) switch
    {
        0 => Text(),
        1 => Set(),
        2 => Named(rule),
        3 or 4 => Choice(Part(rule, depth - 1), Part(rule, depth - 1)),
        5 or 6 => Sequence(Part(rule, depth - 1), Part(rule, depth - 1)),
        _ => Repetition(Part(rule, depth - 1)),
    };

    private (string, Ends) Text()
    {
        var expected = new string([.. Enumerable.Range(0, _random.Next(3)).Select(_ => Letters[_random.Next(Letters.Length)])]);
        return ($"\"{expected}\"", (text, from) => string.CompareOrdinal(text, from, expected, 0, expected.Length) == 0 ? [from + expected.Length] : []);
    }

    private (string, Ends) Set()
    {
        var (letter, isNegated) = (Letters[_random.Next(Letters.Length)], _random.Next(2) == 0);
        return ($"[{(isNegated ? "^" : "")}{letter}]", (text, from) => from < text.Length && text[from] == letter != isNegated ? [from + 1] : []);
    }

    /// <summary>A later rule; or any behind a letter, so that none begins with itself.</summary>
    private (string, Ends) Named(int rule)
    {
        var other = _random.Next(_rules.Length);
        return other > rule
            ? (Name(other), (text, from) => _rules[other].Ends(text, from))
            : ($"(\"a\" {Name(other)})", (text, from) => from < text.Length && text[from] == 'a' ? _rules[other].Ends(text, from + 1) : []);
    }

    private static (string, Ends) Choice((string Written, Ends Ends) one, (string Written, Ends Ends) other) =>
        ($"({one.Written} | {other.Written})", (text, from) => one.Ends(text, from).Union(other.Ends(text, from)));

    private static (string, Ends) Sequence((string Written, Ends Ends) one, (string Written, Ends Ends) other) =>
        ($"({one.Written} {other.Written})", (text, from) => one.Ends(text, from).SelectMany(at => other.Ends(text, at)).Distinct());

    private (string, Ends) Repetition((string Written, Ends Ends) part)
    {
        var (least, more) = (_random.Next(3), _random.Next(4));
        int? most = more == 3 ? null : least + more;
        return ($"({part.Written}){{{least},{most}}}", All);

        IEnumerable<int> All(string text, int from)
        {
            var found = new HashSet<int>();
            int[] ends = [from];
            for (var times = 0; ends.Length > 0 && times <= (most ?? least + text.Length); times++)
            {
                if (times >= least)
                    found.UnionWith(ends);
                ends = [.. ends.SelectMany(at => part.Ends(text, at)).Distinct()];
            }
            return found;
        }
    }
}
