using System.Text.RegularExpressions;

namespace Mesh.Memory.Words;

/// <summary>Finds the questions in a message.</summary>
internal static partial class Sentences
{
    /// <summary>Of a longer message, the first and the last half of these characters are read.</summary>
    private const int MaxLength = 16_384;

    private const int MaxQuestions = 6;

    /// <summary>The whole message, and then its last sentences that may be questions.</summary>
    public static IEnumerable<Wording> Of(string message)
    {
        if (message.Length <= MaxLength)
            yield return new(message);
        else
            message = $"{message[..(MaxLength / 2)]}\n{message[^(MaxLength / 2)..]}";
        var all = Ends().Split(message).Where(sentence => !string.IsNullOrWhiteSpace(sentence)).ToArray();
        var questions = all.Select(sentence => new Wording(sentence.Trim())).Where((sentence, at) => sentence.Strong.Length > 0
            && (sentence.Text[^1] is '?' or '？' || sentence[0].Class == WordClass.Question || (sentence.Strong.Length > 1 && (at == 0 || at >= all.Length - 2))));
        if (all.Length > 1)
            foreach (var question in questions.TakeLast(MaxQuestions))
                yield return question;
    }

    /// <summary>A comma alone ends nothing, because "In Paris, where is ...?" needs its beginning.</summary>
    [GeneratedRegex(@"(?<=[?!:;]|\w{3}\.|\d\.)\s|(?<=[。？！\n])|\s(and|so|but)\s(?=(what|which|who|where|when|why|how)\b)", RegexOptions.ExplicitCapture)]
    private static partial Regex Ends();
}
