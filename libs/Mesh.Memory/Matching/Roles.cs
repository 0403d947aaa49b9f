using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>Finds the same words in other roles: by their order, and where the grammar shows it, by that.</summary>
internal static class Roles
{
    private const int MaxPhrase = 4, MaxBetween = 8;

    /// <summary>German and Russian tell by the case of "who" whether it does something, or has it done to it.</summary>
    private static readonly string[] WhoDoes = ["wer", "кто"], ToWhom = ["wen", "wem", "кого", "кому"];

    /// <summary>What people do with each other has no direction.</summary>
    private static readonly string[] With = ["mit", "с"];

    public static bool Differ(Wording known, Wording asked)
    {
        var (one, other, reversed) = (known.Words, asked.Words, Clause.AreReversed(known, asked));
        if (reversed == true || AsksForOtherEnd(known, asked) || AsksForOtherEnd(asked, known))
            return true;
        var places = Array.ConvertAll(one, word => (word.IsContent || IsWho(word)) && other.Count(word.IsFormOf) == 1 && one.Count(word.IsFormOf) == 1
            ? Array.FindIndex(other, word.IsFormOf) : -1);
        var turned = 0;
        for (var i = 0; i < one.Length; i++)
        {
            if (i > 0 && places[i] > 0 && (one[i - 1], other[places[i] - 1]) is ({ Kind: WordKind.Direction } was, { Kind: WordKind.Direction } now) && !was.Is(now))
                turned++;
            for (var j = i + 1; j < one.Length && j <= i + 1 + MaxBetween; j++)
                // A passive turns the order and keeps the roles.
                if (reversed is null && places[j] >= 0 && places[j] < places[i] && GivesRoles(one, i, j)
                    && AreSwapped(one, i, j, other.AsSpan(places[j]..(places[i] + 1))))
                    return true;
        }
        // One changed preposition may only belong to another verb.
        return turned > 1 || (turned == 1 && Array.TrueForAll(one, word => !word.IsContent || asked.Has(word)));
    }

    public static bool IsWho(Word word) => word is { Kind: WordKind.Asks, Meaning: Word.Who };

    /// <summary>The same words, but "who" has another case, or has taken the preposition of a name, as in "¿A quién llama Ana?".</summary>
    private static bool AsksForOtherEnd(Wording plain, Wording other) =>
        plain.Words is [var who, ..] && IsWho(who) && Array.FindIndex(other.Words, IsWho) is (0 or 1) and var at
        && plain.Words.All(word => !word.IsContent || other.Has(word)) && other.Words.All(word => !word.IsContent || plain.Has(word))
        && (at == 0 ? WhoDoes.Contains(who.Text) && ToWhom.Contains(other.Words[0].Text)
            : (other.Words[0].Kind == WordKind.Direction || WhoDoes.Contains(who.Text)) && !With.Contains(other.Words[0].Text)
                && other.Words.Count(other.Words[0].Is)
                    == plain.Words.Zip(plain.Words[1..]).Count(pair => pair.First.Is(other.Words[0]) && pair.Second.IsContent));

    /// <summary>"Ann and Bob" may change places, and so may most neighbours. But "Who manages Ann?" is not "Who does Ann manage?".</summary>
    private static bool GivesRoles(Word[] words, int i, int j) => words[(i + 1)..j] switch
    {
        var between when IsWho(words[i]) || IsWho(words[j]) => between.Length > 0 && between.All(word => word.IsContent),
        [] => (words[i].Kind == WordKind.Name && words[j].Kind == WordKind.Name) || (IsWho(words[0]) && words.Count(word => word.IsContent) == 2),
        var between => !between.Any(word => word.Kind == WordKind.Joins || word.IsQuestion) && between is not [{ Kind: WordKind.Tense, Text: not "'s" } or { Text: "是" }],
    };

    /// <summary>Whether the other text has the phrase that begins at j, then the same words between, and then the phrase that ends at i.</summary>
    private static bool AreSwapped(ReadOnlySpan<Word> one, int i, int j, ReadOnlySpan<Word> other)
    {
        var between = one[(i + 1)..j];
        for (var second = 1; second <= MaxPhrase && j + second <= one.Length; second++)
            if (other.Length - between.Length - second is > 0 and <= MaxPhrase and var first && first <= i + 1
                && AreAlike(one.Slice(j, second), other) && AreAlike(between, other[second..]) && AreAlike(one.Slice(i + 1 - first, first), other[^first..])
                && (between.Length > 0 || other.Length == 2))
                return true;
        return false;
    }

    private static bool AreAlike(ReadOnlySpan<Word> words, ReadOnlySpan<Word> start)
    {
        for (var i = 0; i < words.Length; i++)
            if (!words[i].IsFormOf(start[i]))
                return false;
        return true;
    }
}
