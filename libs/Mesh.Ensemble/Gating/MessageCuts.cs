using System.Text.RegularExpressions;
using Mesh.Contracts.Tokens;

namespace Mesh.Ensemble.Gating;

/// <summary>A place where one question may end and another begin. The words between the two only join them.</summary>
/// <param name="End">Tokens before it.</param>
/// <param name="Start">The first token behind it.</param>
/// <param name="Chance">By the states around it, 0 to 1.</param>
public readonly record struct Cut(int End, int Start, double Chance);

/// <summary>The text between two cuts, as the gate sees it when it is read alone.</summary>
/// <param name="Expert">Who would answer it; null for a general question.</param>
/// <param name="Kinds">The probability of each <see cref="MessageKind"/>.</param>
public readonly record struct Piece(string Text, float[] Kinds, string? Expert)
{
    internal float Asks => Kinds[(int)MessageKind.Question];

    internal bool HasMark => Text.AsSpan().ContainsAny(Word.QuestionMarks);
}

/// <summary>
/// Finds the parts of a message in two steps. The states along the message propose cuts, generously. Then each piece is read alone, and a cut stays only between two
/// pieces that both ask for something. So context stays with its question.
/// </summary>
public static partial class MessageCuts
{
    /// <summary>A message with more cuts is a text or a list, and stays whole.</summary>
    private const int MaxCuts = 7;

    private const int MaxJoiningWords = 6;

    /// <summary>The chance from which a cut is proposed: at the end of a sentence, and inside one.</summary>
    private const double AtSentence = 0.1, InSentence = 0.3;

    /// <summary>The chance from which it stays: between different experts, before a follow-up, and between two questions for one expert.</summary>
    private const double ForOthers = 0.3, ForFollowUp = 0.6, ForSame = 0.9;

    /// <summary>A piece that asks with this chance needs no likely cut before it.</summary>
    private const double Sure = 0.9;

    /// <summary>Bare keywords look like a statement. Between likely cuts, and of some expert's field, they are so many times likelier a question.</summary>
    private const double Keywords = 4;

    /// <summary>A remark has no field either. So a general piece without a question mark needs this chance, with that of its cut, to be a question.</summary>
    private const double General = 0.5;

    /// <summary><see cref="Sure"/> for a general piece.</summary>
    private const double SureIfGeneral = 0.97;

    /// <param name="map">Null: only question marks propose cuts.</param>
    /// <param name="text">The user's tokens, one for each of <see cref="TextStates.Tokens"/>.</param>
    public static List<Cut> Propose(MessageMap? map, TextStates states, ReadOnlySpan<int> text, IVocabulary vocabulary)
    {
        var (words, cuts) = (Word.In(text, vocabulary), new List<Cut>());
        var roles = words.ConvertAll(word => map?.RolesAt(states, word.Token) ?? [1, 0, 0]);
        for (var first = 0; first < words.Count; first++)
        {
            var (word, chance, start) = (words[first], 1.0 - roles[first][(int)WordRole.Inside], first);
            if (word.IsQuoted || (!word.FollowsQuestion && chance <= (word.FollowsSentence ? AtSentence : InSentence)))
                continue;
            while (start + 1 < words.Count && start - first < MaxJoiningWords && roles[start][(int)WordRole.Between] > 0.5)
                start++;
            if (start == first ? !word.FollowsMark : start + 1 == words.Count)
                continue;
            cuts.Add(new(word.Token, words[start].Token, chance));
            first = start;
        }
        return cuts.Count <= MaxCuts ? cuts : [];
    }

    /// <summary>The texts between the cuts: one more than there are cuts.</summary>
    public static List<string> Texts(IReadOnlyList<Cut> cuts, ReadOnlySpan<int> text, IVocabulary vocabulary)
    {
        var texts = new List<string>();
        for (var i = 0; i <= cuts.Count; i++)
            texts.Add(vocabulary.Decode(text[(i == 0 ? 0 : cuts[i - 1].Start)..(i == cuts.Count ? text.Length : cuts[i].End)]).Trim() is var piece
                && piece.TrimEnd(',', ';', ':', '-', '/', '&', ' ', '\n') is { Length: > 0 } open && i < cuts.Count ? open : piece);
        // The mark of a list's second item shows which one the first has. An expert would take "1)" for a number of the question.
        if (cuts is [var cut, ..] && vocabulary.Decode(text[cut.End..cut.Start]).Trim() is [.., var sign] mark && !char.IsLetterOrDigit(sign)
            && texts[0].Split(' ', 2) is [var own, var rest] && own.Length == mark.Length && own[^1] == sign)
            texts[0] = rest;
        return texts;
    }

    /// <summary>The sentences and lines of a piece, and what stands before a colon. A list's marks are left out.</summary>
    public static string[] Clauses(string piece) =>
        [.. ClauseEnd().Split(piece).Select(clause => clause.Trim().TrimEnd(':', ',')).Where(clause => clause.Count(char.IsLetter) > 2)];

    /// <summary><see cref="Piece.Kinds"/> where there is no <see cref="MessageMap"/>.</summary>
    public static float[] KindsByMark(string text) => EndsQuestion(text) ? [1, 0, 0] : [0, 0, 1];

    /// <summary>General questions that follow each other stay together: the expert for them answers several at once, and they often depend on each other.</summary>
    /// <param name="pieces">One more than there are cuts.</param>
    /// <returns>The cuts that stay, and for each part the number of the piece that says who answers it.</returns>
    public static (List<Cut> Cuts, List<int> Leads) Keep(IReadOnlyList<Cut> cuts, IReadOnlyList<Piece> pieces)
    {
        var (kept, leads, last) = (new List<Cut>(), new List<int>(), -1);
        foreach (var (i, piece) in pieces.Index())
        {
            var kind = KindOf(piece, [.. cuts.Take(Math.Max(0, i - 1)..(i + 1)).Select(cut => cut.Chance)]);
            if (kind == MessageKind.Statement || (kind == MessageKind.FollowUp && leads.Count == 0))
                continue;
            if (leads.Count == 0)
                leads.Add(i);
            else
            {
                // Statements between two questions go to the side that the likeliest cut leaves them on.
                var (cut, lead) = (cuts.Take(last..i).MaxBy(one => one.Chance), pieces[leads[^1]].Expert);
                var (areMarked, isOther) = (pieces[last].HasMark && EndsQuestion(piece.Text), piece.Expert != lead);
                // A short question of another field can look like a follow-up.
                var isOwn = kind == MessageKind.Question || (piece.Expert is not null && isOther && cut.Chance > ForFollowUp && !areMarked);
                if (!isOwn ? lead is not null && areMarked && cut.Chance > ForFollowUp
                    : isOther ? areMarked || cut.Chance > ForOthers || Math.Min(piece.Asks, pieces[last].Asks) > (piece.Expert is null ? SureIfGeneral : Sure)
                    : lead is not null && (areMarked || cut.Chance > ForSame))
                {
                    kept.Add(cut);
                    leads.Add(isOwn ? i : leads[^1]);
                }
            }
            last = i;
        }
        return (kept, leads);
    }

    /// <param name="borders">The chances of the cuts beside it.</param>
    private static MessageKind KindOf(Piece piece, double[] borders)
    {
        var asks = piece.Asks * (piece.Expert is not null && borders.Min() > 0.5 ? Keywords : 1);
        var (followUp, statement) = (piece.Kinds[(int)MessageKind.FollowUp], piece.Kinds[(int)MessageKind.Statement]);
        return asks < Math.Max(followUp, statement) ? followUp > statement ? MessageKind.FollowUp : MessageKind.Statement
            : piece is { Expert: null, HasMark: false } && asks < SureIfGeneral && asks * borders.Max() < General ? MessageKind.Statement
            : MessageKind.Question;
    }

    [GeneratedRegex(@"(?<=[.!:])\s|(?<=[。：\n])")]
    private static partial Regex ClauseEnd();

    private static bool EndsQuestion(string text) => text is [.., var mark] && Word.QuestionMarks.Contains(mark, StringComparison.Ordinal);
}
