using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>Small differences that make another question. Vectors hardly show them.</summary>
internal static class Conflicts
{
    private static readonly (string, string)[] Opposites =
        [("from", "to"), ("from", "into"), ("on", "off"), ("in", "out"), ("up", "down"), ("over", "under"), ("since", "until"), ("from", "until"), ("and", "or")];

    public static bool Between(Wording one, Wording other) =>
        (one.Asks != Asks.Anything && other.Asks != Asks.Anything && (one.Asks & other.Asks) == 0)
        || Of(one, WordClass.Negation).Count() != Of(other, WordClass.Negation).Count()
        || !Of(one, WordClass.Literal).SequenceEqual(Of(other, WordClass.Literal))
        || HasOpposite(one, other) || HasOpposite(other, one) || HasOtherDirection(one, other) || HasSwappedWords(one, other);

    private static IEnumerable<string> Of(Wording text, WordClass wordClass) => text.Words.Where(word => word.Class == wordClass).Select(word => word.Key);

    private static bool HasOpposite(Wording one, Wording other) =>
        Thesaurus.Opposites.Any(pair => one.Has(pair[0]) && !one.Has(pair[1]) && other.Has(pair[1]) && !other.Has(pair[0]));

    private static bool AreOpposite(Word one, Word other) => Opposites.Contains((one.Text, other.Text)) || Opposites.Contains((other.Text, one.Text));

    private static bool HasOtherDirection(Wording one, Wording other) => AreOpposite(one[one.Words.Length - 1], other[other.Words.Length - 1])
        || one.Strong.Any(i => other.Strong.Any(j => one[i].Key == other[j].Key && AreOpposite(one[one.Before(i)], other[other.Before(j)])));

    /// <summary>As in "Does Ann report to Bob?" and "Does Bob report to Ann?".</summary>
    private static bool HasSwappedWords(Wording one, Wording other) => one.Words.Length == other.Words.Length
        && one.Words.Zip(other.Words).Where(pair => pair.First.Key != pair.Second.Key).ToList() is { Count: > 0 } changed
        && changed.TrueForAll(pair => pair.First.IsStrong && pair.Second.IsStrong && other.Has(pair.First) && one.Has(pair.Second));
}
