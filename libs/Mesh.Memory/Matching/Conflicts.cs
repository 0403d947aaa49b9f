using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>Small differences that make another question. Vectors hardly show them.</summary>
internal static class Conflicts
{
    private static readonly (string, string)[] Opposites =
        [("from", "to"), ("from", "into"), ("on", "off"), ("in", "out"), ("up", "down"), ("over", "under"), ("since", "until"), ("from", "until"), ("and", "or")];

    public static bool Between(Wording one, Wording other) =>
        (one.Asks != Asks.Anything && other.Asks != Asks.Anything && (Widened(one.Asks) & Widened(other.Asks)) == 0)
        || Of(one, WordClass.Negation).Count() != Of(other, WordClass.Negation).Count()
        || !Of(one, WordClass.Literal).SequenceEqual(Of(other, WordClass.Literal))
        || HasOtherDirection(one, other) || HasSwappedWords(one, other);

    /// <summary>"How much notice" can be "how long", but "how much is it" cannot. <see cref="Comparison"/> tells these apart.</summary>
    private static Asks Widened(Asks asks) => asks == Asks.Duration ? asks | Asks.Amount : asks;

    private static IEnumerable<string> Of(Wording text, WordClass wordClass) => text.Words.Where(word => word.Class == wordClass).Select(word => word.Key);

    private static bool AreOpposite(Word one, Word other) => Opposites.Contains((one.Text, other.Text)) || Opposites.Contains((other.Text, one.Text));

    private static bool HasOtherDirection(Wording one, Wording other) => AreOpposite(one[one.Words.Length - 1], other[other.Words.Length - 1])
        || one.Strong.Any(i => other.Strong.Any(j => one[i].Key == other[j].Key && AreOpposite(one[one.Before(i)], other[other.Before(j)])));

    /// <summary>As in "Does Ann report to Bob?" and "Does Bob report to Ann?".</summary>
    private static bool HasSwappedWords(Wording one, Wording other) => one.Words.Length == other.Words.Length
        && one.Words.Zip(other.Words).Where(pair => pair.First.Key != pair.Second.Key).ToList() is { Count: > 0 } changed
        && changed.TrueForAll(pair => pair.First.IsStrong && pair.Second.IsStrong && other.Has(pair.First) && one.Has(pair.Second));
}
