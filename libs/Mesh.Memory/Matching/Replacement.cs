using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>Whether two corrections answer one question. A wrong yes deletes a memory, so each must account for every word of the other's question.</summary>
internal static class Replacement
{
    /// <summary>Function words that the search overlooks, but that can change an answer.</summary>
    private static readonly string[][] Marks =
    [
        ["was", "were", "did", "had"], ["will"], ["must"], ["my"], ["he", "his", "him"], ["she", "her"], ["their"], ["from"], ["until"], ["since"], ["over"], ["under"],
        ["up"], ["down"], ["out"], ["off"], ["behind"], ["all"], ["or"],
    ];

    public static bool Holds(Wording old, Wording oldAnswer, Wording question, Wording answer) => old.Plain == question.Plain
        || (old.IsEnglish && question.IsEnglish && old.HasQuestionWord == question.HasQuestionWord
            && Comparison.Of(old, oldAnswer, question).Verdict >= Verdict.Likely && Array.TrueForAll(Marks, mark => Has(old, mark) == Has(question, mark))
            && !DiffersInOneWord(old, question) && NamesOf(old).SequenceEqual(NamesOf(question))
            && DiffersInValue(oldAnswer, answer, old, question) is var isSameSentence
            && (isSameSentence || (old.Asks == question.Asks && IsPassive(old) == IsPassive(question)))
            && Covers(question, isSameSentence ? answer : null, old) && Covers(old, isSameSentence ? oldAnswer : null, question));

    private static bool Has(Wording text, string[] words) => text.Words.Any(word => words.Contains(word.Text));

    private static IEnumerable<string> NamesOf(Wording text) => text.Words.Where(word => word.IsName).Select(word => word.Text);

    /// <summary>"Who does Ann manage?" is not "Who manages Ann?".</summary>
    private static bool IsPassive(Wording text) => Has(text, ["do", "does", "did", "by"]);

    private static bool DiffersInOneWord(Wording one, Wording other) => one.Words.Length == other.Words.Length
        && one.Words.Zip(other.Words).Where(pair => pair.First.Text != pair.Second.Text).ToArray() is [{ First.Class: not (WordClass.Article or WordClass.Question) }];

    /// <summary>The answers are one sentence about the subject, but for words that neither question has.</summary>
    public static bool DiffersInValue(Wording one, Wording other, Wording old, Wording question)
    {
        var start = one.Words.Zip(other.Words).TakeWhile(pair => pair.First.Text == pair.Second.Text).Count();
        var end = Enumerable.Range(1, Math.Min(one.Words.Length, other.Words.Length) - start).TakeWhile(back => one.Words[^back].Text == other.Words[^back].Text).Count();
        return old.Subjects.All(at => one.Has(old[at]))
            && one.Words[start..^end].Concat(other.Words[start..^end]).All(word => word.IsStrong && !old.Has(word) && !question.Has(word));
    }

    /// <param name="answer">Null where the answers show no likeness. Then synonyms do not count, and light words do.</param>
    private static bool Covers(Wording question, Wording? answer, Wording other) => answer is null
        ? other.Words.All(word => word.Class < WordClass.Light || question.Words.Any(own => Stems.Singular(own.Text) == Stems.Singular(word.Text)))
        : other.Strong.All(at => question.Has(other[at]) || answer.Has(other[at]) || (other.IsSetting(at) && !question.Strong.Any(question.IsSetting))
            || Comparison.IsImplied(other, at, question));
}
