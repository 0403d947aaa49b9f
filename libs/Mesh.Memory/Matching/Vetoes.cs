using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

internal enum Veto
{
    None,
    Number,
    Name,
    Negation,
    Time,
    Question,
    Roles,
}

/// <summary>Small, exact differences that make another question. Vectors hardly show them.</summary>
internal static class Vetoes
{
    private const int MaxPrefix = 3, MinRoot = 4;

    public static Veto Of(Wording known, Wording asked, Difference difference)
    {
        var hasSameContent = !difference.Adds && !difference.Drops;
        if (!NumbersOf(known).SequenceEqual(NumbersOf(asked)))
            return Veto.Number;
        if (difference.Names == NameMatch.Other)
            return Veto.Name;
        if (known.Of(WordKind.Negation).Count() != asked.Of(WordKind.Negation).Count() || HasOtherPrefix(known, asked))
            return Veto.Negation;
        if (HasOtherTime(known, asked, hasSameContent))
            return Veto.Time;
        if (AsksOtherwise(known, asked, hasSameContent || difference.Edit == Edit.Phrase) || Contrast(known, asked, WordKind.Extreme)
            || (hasSameContent && (Contrast(known, asked, WordKind.Owner) || Contrast(known, asked, WordKind.Joins))))
            return Veto.Question;
        return Roles.Differ(known, asked) ? Veto.Roles : Veto.None;
    }

    /// <summary>By their auxiliary verbs. Russian and Chinese have none for the present.</summary>
    public static bool HasOtherTense(Wording known, Wording asked)
    {
        var (one, other) = (MeaningsOf(known, WordKind.Tense), MeaningsOf(asked, WordKind.Tense));
        return ((one ^ other) & ~(1 << Word.Present)) != 0 && ((one != 0 && other != 0) || !known.Words.All(word => word.IsLatin));
    }

    /// <summary>Their order counts in a formula. Elsewhere <see cref="Roles"/> looks at it.</summary>
    private static IEnumerable<string> NumbersOf(Wording text) => text.Of(WordKind.Number).Select(word => word.Text).ToList() is var all
        && all.TrueForAll(number => char.IsLetterOrDigit(number[0])) ? all.Order(StringComparer.Ordinal) : all;

    /// <summary>As in "lock" and "unlock", or "import" and "export".</summary>
    private static bool HasOtherPrefix(Wording known, Wording asked) => known.Of(WordKind.Content).Where(word => !asked.Has(word)).Any(old =>
        asked.Of(WordKind.Content).Any(next => Math.Max(Math.Max(old.Text.Length, next.Text.Length) - MaxPrefix, MinRoot) is var root
            && root <= old.Text.Length && next.Text.AsSpan().EndsWith(old.Text.AsSpan(^root)) && !known.Has(next)));

    /// <summary>
    /// A rewording may change the tense, as in "What was her date of birth?" and "What is her birth date?". The model judges that.
    /// The tense vetoes by itself only where nothing else has changed, or the same words ask who, where or the like.
    /// </summary>
    private static bool HasOtherTime(Wording known, Wording asked, bool hasSameContent) =>
        ((MeaningsOf(known, WordKind.Time) ^ MeaningsOf(asked, WordKind.Time)) & ~(1 << Word.Today)) != 0
        || (hasSameContent && HasOtherTense(known, asked) && (MeaningsOf(asked, WordKind.Asks) != 0 || Difference.Middles(Timeless(known), Timeless(asked)) is ([], [])));

    private static Word[] Timeless(Wording text) => Array.FindAll(text.Words, word => word.Kind != WordKind.Tense);

    /// <summary>"How" also begins "how early" and "how large".</summary>
    private static bool AsksOtherwise(Wording known, Wording asked, bool isClose) => Contrast(known, asked, WordKind.Asks) && (isClose
        || (MeaningsOf(known, WordKind.Asks) | MeaningsOf(asked, WordKind.Asks)) is not ((1 << Word.How | 1 << Word.When) or (1 << Word.How | 1 << Word.HowMuch)));

    private static bool Contrast(Wording known, Wording asked, WordKind kind) => MeaningsOf(known, kind) is > 0 and var one && MeaningsOf(asked, kind) is > 0 and var other
        && (one & other) == 0;

    /// <summary>A bit for each meaning.</summary>
    private static int MeaningsOf(Wording text, WordKind kind) => text.Of(kind).Aggregate(0, (bits, word) => bits | 1 << word.Meaning);
}
