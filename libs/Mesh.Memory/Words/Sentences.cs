using System.Text.RegularExpressions;

namespace Mesh.Memory.Words;

/// <summary>Finds the questions in a message.</summary>
internal static partial class Sentences
{
    /// <summary>Of a longer message, the first and the last half of these characters are read.</summary>
    private const int MaxLength = 16_384;

    private const int MaxQuestions = 6, MaxGaps = 48;

    /// <summary>The whole message, and then its last sentences that may be questions.</summary>
    public static IEnumerable<Wording> Of(string message)
    {
        if (message.Length <= MaxLength)
            yield return new(message);
        else
            message = $"{message[..(MaxLength / 2)]}\n{message[^(MaxLength / 2)..]}";
        var all = Ends().Split(message).Where(sentence => !string.IsNullOrWhiteSpace(sentence)).ToArray();
        var questions = all.Select(sentence => new Wording(sentence.Trim())).Where((sentence, at) => sentence.Words.Count(word => word.IsContent) is > 0 and var count
            && (sentence.Text[^1] is '?' or '？' or '؟' || sentence.Words[0].IsQuestion || (count > 1 && (at == 0 || at >= all.Length - 2))));
        foreach (var question in questions.TakeLast(MaxQuestions).SelectMany(PartsOf).Where(part => part.Text != message.Trim()).TakeLast(MaxQuestions))
            yield return question;
    }

    /// <summary>
    /// Cuts before "and" with a question word, and drops a greeting before a comma. Another comma ends nothing, because "In Paris, where is ...?" needs its beginning.
    /// </summary>
    private static IEnumerable<Wording> PartsOf(Wording sentence)
    {
        var (text, start) = (sentence.Text, 0);
        foreach (var gap in sentence.IsComparable ? Gaps().Matches(text).Take(MaxGaps) : [])
        {
            var after = Tokens.Of(text[gap.Index..]);
            if (gap.Value[0] is ',' or '，' && Tokens.Of(text[start..gap.Index]) is var before
                && WordAt(before, 0) is ({ Kind: WordKind.Filler } filler, var length) && before.Count <= length + (filler.Meaning == Word.Greeting ? 1 : 0))
                start = gap.Index + gap.Length;
            else if (WordAt(after, 0) is ({ Kind: WordKind.Joins }, _) && WordAt(after, 1) is ({ IsQuestion: true }, _))
            {
                yield return new(text[start..gap.Index]);
                start = gap.Index + gap.Length;
            }
        }
        yield return start == 0 ? sentence : new(text[start..]);

        (Word, int)? WordAt(List<Token> tokens, int at) => at < tokens.Count ? sentence.Language.Find(tokens, at) : null;
    }

    [GeneratedRegex(@"(?<=[?!:;؟।]|\w{3}\.|\d\.)\s|(?<=[。？！\n])")]
    private static partial Regex Ends();

    [GeneratedRegex(@"[,，\s]+")]
    private static partial Regex Gaps();
}
