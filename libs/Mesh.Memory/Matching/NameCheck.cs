using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

internal enum NameMatch
{
    Same,

    /// <summary>A name may have been translated, transcribed or described. Only a model can tell.</summary>
    Unsure,
    Other,
}

/// <summary>Compares the names of two questions.</summary>
internal static class NameCheck
{
    private const int MinTranscribed = 5;

    /// <param name="isReworded">Each has content words that the other lacks.</param>
    public static NameMatch Of(Wording known, Wording answer, Wording asked, Edit edit, bool isReworded)
    {
        if (HasOtherTopic(known, asked, edit))
            return NameMatch.Other;
        var (gone, added) = (Missing(known, asked), Missing(asked, known));
        if (gone.Count == 0 && added.TrueForAll(answer.Has))
            return NameMatch.Same;
        if (gone.Count == 0 || added.Count == 0)
            return !isReworded ? NameMatch.Other : known.Language.CapitalizesNouns ? NameMatch.Same : edit == Edit.Swap ? NameMatch.Other : NameMatch.Unsure;
        return gone.TrueForAll(old => added.Exists(next => old.IsLatin != next.IsLatin || (!old.IsLatin && DifferInside(old.Text, next.Text))))
            ? NameMatch.Unsure : NameMatch.Other;
    }

    /// <summary>Foreign names have several spellings in other scripts.</summary>
    private static bool DifferInside(string one, string other) => Math.Min(one.Length, other.Length) >= MinTranscribed && one[0] == other[0]
        && one.AsSpan().CommonPrefixLength(other) + one.Reverse().Zip(other.Reverse()).TakeWhile(pair => pair.First == pair.Second).Count()
            >= Math.Max(one.Length, other.Length) - 2;

    /// <summary>Chinese and Japanese have no capitals, but begin with what they are about.</summary>
    private static bool HasOtherTopic(Wording known, Wording asked, Edit edit)
    {
        var min = edit == Edit.Swap ? 1 : 2;
        return Lacks(known, asked) && Lacks(asked, known);

        bool Lacks(Wording text, Wording other) => text.Words.Take(min + 1).TakeWhile(word => word is { IsUnspaced: true, IsContent: true }).Count(word => !other.Has(word)) >= min;
    }

    /// <summary>A name may be written as one word or as two.</summary>
    private static List<Word> Missing(Wording text, Wording other) => [.. text.Words.Where((word, at) => word.Kind == WordKind.Name && !other.Has(word)
        && !other.Words.Zip(other.Words.Skip(1)).Any(pair => pair.First.Text + pair.Second.Text == word.Text)
        && !other.Words.Any(whole => whole.Text == text.Words.ElementAtOrDefault(at - 1).Text + word.Text || whole.Text == word.Text + text.Words.ElementAtOrDefault(at + 1).Text))];
}
