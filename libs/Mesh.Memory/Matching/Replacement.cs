using Mesh.Memory.Words;

namespace Mesh.Memory.Matching;

/// <summary>Whether two corrections answer one question.</summary>
internal static class Replacement
{
    /// <summary>
    /// A wrong yes loses a memory, so no model has a say. Case, punctuation and "what's" for "what is" may differ.
    /// The order may differ too, if the corrections are one sentence with another value.
    /// </summary>
    public static bool Deletes(Wording old, Wording oldAnswer, Wording question, Wording answer) => old.Plain == question.Plain
        || (old.Words is [{ IsQuestion: true } asks, ..] && question.Words is [var first, ..] && first == asks
            && (AfterQuestionWord(old) == AfterQuestionWord(question)
                || (ContentOf(old).SequenceEqual(ContentOf(question)) && Updates(old, oldAnswer, question, answer) && DifferInValue(old, oldAnswer, question, answer))));

    /// <summary>
    /// Whether a newer memory takes the place of an older one where a question matches both. Nothing is deleted.
    /// Their questions have the same words, or their corrections are one sentence with another value.
    /// </summary>
    public static bool Updates(Wording old, Wording oldAnswer, Wording question, Wording answer)
    {
        if (!old.IsComparable || !question.IsComparable)
            return false;
        var difference = new Difference(old, oldAnswer, question);
        if (difference.Edit is not (Edit.None or Edit.Free) || difference.Adds != difference.Drops || Vetoes.Of(old, question, difference) != Veto.None)
            return false;
        if (!difference.Adds)
            return difference.Edit == Edit.None || Difference.Middles(old.Words, question.Words).One.Any(word => word.IsContent);
        return DifferInValue(old, oldAnswer, question, answer);
    }

    private static string AfterQuestionWord(Wording text) => text.Plain.Split(' ', 3) switch
    {
        [var asks, var verb, var rest] when asks == text.Words[0].Text => $"{(verb == "'s" ? "is" : verb)} {rest}",
        _ => text.Plain,
    };

    private static IEnumerable<string> ContentOf(Wording text) => text.Words.Where(word => word.IsContent).Select(word => word.Text).Order(StringComparer.Ordinal);

    private static bool DifferInValue(Wording old, Wording oldAnswer, Wording question, Wording answer)
    {
        var (was, now) = Difference.Middles(oldAnswer.Words, answer.Words);
        return was.Concat(now).All(word => word.IsContent && !old.Has(word) && !question.Has(word)) && was.Length > 0
            && answer.Words.Any(word => word.IsContent && old.Has(word) && question.Has(word));
    }
}
