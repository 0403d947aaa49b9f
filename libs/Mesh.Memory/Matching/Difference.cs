using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>How one sentence becomes another.</summary>
internal enum Edit
{
    None,
    Typo,

    /// <summary>A word has another ending, which may be another tense.</summary>
    Ending,

    /// <summary>Content words are added or left out in one place.</summary>
    Insertion,

    /// <summary>A content word or two take the place of others.</summary>
    Swap,

    /// <summary>A short phrase is changed, with its stop words.</summary>
    Phrase,
    Free,
}

/// <summary>Where a question departs from that of a memory.</summary>
internal sealed class Difference
{
    public Difference(Wording known, Wording answer, Wording asked)
    {
        if (known == asked)
            return;
        var (gone, added) = (Gaps(known, asked), Gaps(asked, known));
        (Drops, Adds) = (gone.Count > 0, added.Count > 0);
        Edit = EditOf(known, asked);
        Names = NameCheck.Of(known, answer, asked, Edit, Adds && Drops);
        Narrows = !Drops && added.Exists(gap => !gap.Words.All(answer.Has));
        var replaced = gone.FindAll(old => added.Exists(next =>
            Edit == Edit.Swap || ((AreSame(old.Before, next.Before) || AreSame(old.After, next.After)) && !next.Words.All(answer.Has))));
        (Replaces, ReplacesSubject) = (replaced.Count > 0, replaced.Exists(gap => gap.Words.All(answer.Has)));
        if (Edit == Edit.Swap || (Edit == Edit.Free && ReplacesSubject && gone is [{ After: not null }] && added is [var only] && only.Words.Length == gone[0].Words.Length))
            Swapped = [TextOf(gone[0].Words), TextOf(added[0].Words)];
    }

    public Edit Edit { get; }

    public NameMatch Names { get; }

    /// <summary>A content word of the memory's question is missing.</summary>
    public bool Drops { get; }

    /// <summary>A content word is new.</summary>
    public bool Adds { get; }

    /// <summary>It has all content words of the memory's question, and one that the correction lacks too.</summary>
    public bool Narrows { get; }

    /// <summary>New words stand where others are gone.</summary>
    public bool Replaces { get; }

    /// <summary>The correction repeats those that are gone, so it is about them.</summary>
    public bool ReplacesSubject { get; }

    /// <summary>The old words and the new ones, if nothing else of the content differs. Otherwise empty.</summary>
    public string[] Swapped { get; } = [];

    /// <summary>What is left of two texts without their common start and end.</summary>
    public static (Word[] One, Word[] Other) Middles(Word[] one, Word[] other)
    {
        var start = CommonStart(one, other);
        var end = Enumerable.Range(1, Math.Min(one.Length, other.Length) - start).TakeWhile(back => one[^back].Is(other[^back])).Count();
        return (one[start..^end], other[start..^end]);
    }

    private Edit EditOf(Wording known, Wording asked)
    {
        var (one, other) = Middles(known.Words, asked.Words);
        Word[] both = [.. one, .. other];
        if (both is [])
            return Edit.None;
        if (one is [var old] && other is [var next] && old.IsFormOf(next))
            return old.IsTypoOf(next) || old.Text + "s" == next.Text || old.Text == next.Text + "s" ? Edit.Typo : Edit.Ending;
        if (!Adds && !Drops)
            return Edit.Free;
        // "The chess club" may become "chess", but not "the club".
        if (one is [] || other is [])
            return both is [_] && CommonStart(known.Words, asked.Words) - 1 is >= 0 and var at && known.Words[at].FollowsFiller != asked.Words[at].FollowsFiller
                ? Edit.Phrase : Edit.Insertion;
        return Math.Max(one.Length, other.Length) > (both.Any(word => word.IsUnspaced) ? 4 : 2) ? Edit.Free
            : Adds && Drops && both.All(word => word.IsContent) ? Edit.Swap : Edit.Phrase;
    }

    private static int CommonStart(Word[] one, Word[] other) => one.Zip(other).TakeWhile(pair => pair.First.Is(pair.Second)).Count();

    private static bool AreSame(Word? one, Word? other) => one is { } word && other is { } second && word.IsFormOf(second);

    private static string TextOf(Word[] words) => string.Join(words[0].IsUnspaced ? "" : " ", words.Select(word => word.Text));

    /// <summary>The runs of content words that the other text lacks, with the content words around them.</summary>
    private static List<(Word? Before, Word[] Words, Word? After)> Gaps(Wording text, Wording other)
    {
        var (words, gaps, start) = (Array.FindAll(text.Words, word => word.IsContent), new List<(Word?, Word[], Word?)>(), 0);
        for (var at = 0; at <= words.Length; at++)
            if (at == words.Length || other.Has(words[at]))
            {
                if (at > start)
                    gaps.Add((start > 0 ? words[start - 1] : null, words[start..at], at < words.Length ? words[at] : null));
                start = at + 1;
            }
        return gaps;
    }
}
