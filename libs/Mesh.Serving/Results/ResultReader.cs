using System.Text.RegularExpressions;

namespace Mesh.Serving.Results;

/// <summary>
/// Finds the results of the answers to one question. In doubt it finds none, because a false agreement is worse than a missed one. Safe for concurrent use.
/// </summary>
public sealed partial class ResultReader
{
    /// <summary>Characters. Only the end of a longer question or answer is read, except for JSON.</summary>
    private const int MaxRead = 8000;

    private const int MaxMarkers = 8;

    /// <summary>A short answer has at most so many words, or twice as many behind "The answer is".</summary>
    private const int MaxWords = 5, MaxWordLength = 12;

    private static readonly string[] FillerWords = ["the", "a", "an", "of", "it", "that", "s", "city", "state", "name"];

    private readonly HashSet<string> _words;
    private readonly AnswerResult[] _numbers;
    private readonly string[] _options;
    private readonly bool _wantsNumber, _wantsText, _wantsYesOrNo;

    public ResultReader(string question)
    {
        question = Plain(question);
        (_words, _numbers, _options) = ([.. WordsOf(question), .. FillerWords], NumberResults.In(question), ChoiceResults.OptionsOf(question));
        (_wantsText, _wantsYesOrNo) = (AsksForText.IsMatch(question), AsksYesOrNo.IsMatch(question));
        _wantsNumber = !_wantsText && (AsksForNumber.IsMatch(question) || (_numbers.Length > 1 && !_wantsYesOrNo && !_words.Overlaps(["who", "where"])));
    }

    /// <summary>Whether it is a multiple-choice question.</summary>
    public bool HasOptions => _options.Length > 0;

    /// <param name="isCut">The answer ended at the token limit, so its last sentence is not its conclusion.</param>
    /// <returns>Null: it has nothing that can be compared.</returns>
    public AnswerResult? Read(string answer, bool isCut = false)
    {
        answer = answer.Split("</think>")[^1].Trim();
        if (answer.StartsWith("<think>", StringComparison.Ordinal))
            return null;
        if (JsonResults.OfText(answer) is { } json)
            return json;
        var (text, hasCode) = (Plain(answer), answer.Contains("```", StringComparison.Ordinal));
        foreach (var marker in Marker.Matches(text).Reverse().Take(MaxMarkers))
            if (Stated(text[(marker.Index + marker.Length)..], isCut) is { } stated)
                return stated;
        if (hasCode || SentenceEnd.Split(text) is not [{ Length: > 0 } first, ..] sentences)
            return null;
        if (ChoiceResults.OptionsOf(text) is [] && (!isCut || HasOptions) && ChoiceResults.AtStart(text, _options.Length) is { } choice)
            return choice;
        // A limit of a few tokens is a usual way to ask for a bare label. And a question with "A:" and "B:" may only quote a dialogue.
        if (!text.Any(char.IsWhiteSpace) && sentences.Length == 1)
            return (HasOptions ? OptionIn(text) : null) ?? ValueOf(text, MaxWords);
        if (HasOptions)
            return isCut ? null : OptionIn(sentences[^1]) ?? OptionIn(first);
        if (!_wantsText && (!_wantsNumber || _wantsYesOrNo) && YesOrNo.Match(text) is { Success: true } word)
            return new(ResultKind.Text, word.Value.ToLowerInvariant());
        if (sentences.Length == 1)
            return isCut ? null : ValueOf(Unwrapped(first) ?? first, MaxWords);
        if (_wantsNumber)
            return !isCut && sentences.LastOrDefault(one => one.Contains('=') || NumberResults.In(one).Except(_numbers).Any()) is { } last ? NumberIn(last) : null;
        return !_wantsText && (Unwrapped(first) ?? (isCut ? null : Unwrapped(sentences[^1]))) is { } core ? ValueOf(core, MaxWords) : null;
    }

    /// <summary>Without Markdown and LaTeX. A box becomes a line "Answer: ...".</summary>
    private static string Plain(string text)
    {
        text = TextCommand.Replace(text[Math.Max(0, text.Length - MaxRead)..], "$1").Replace("{,}", ",").Replace('−', '-').Replace('’', '\'').Replace(@"\times", "×");
        return Markup.Replace(Box.Replace(Fraction.Replace(text, "$1/$2"), "\nAnswer: $1\n\n"), "").Trim();
    }

    private static string[] WordsOf(string text) => [.. Word.Matches(text).Select(word => word.Value.ToLowerInvariant())];

    /// <summary>Signs such as those of "C++" and "x > 2" stay.</summary>
    private static string Normal(string text) => Article.Replace(Spaces.Replace(text.ToLowerInvariant(), " ").TrimEnd('.', '!', '。', ',', ' ').TrimStart(), "");

    /// <param name="rest">All that follows a marker such as "The answer is".</param>
    private AnswerResult? Stated(string rest, bool isCut)
    {
        if (ChoiceResults.AtStart(rest, _options.Length) is { } choice)
            return choice;
        var sentences = SentenceEnd.Split(rest, 2);
        if (isCut && sentences.Length == 1)
            return null;
        var claim = Reason.Split(sentences[0], 2)[0];
        var value = ValueOf(Unwrapped(claim) ?? claim, 2 * MaxWords);
        return HasOptions ? OptionIn(sentences[0]) ?? OptionIn(claim) ?? (value?.Kind == ResultKind.Number ? value : null) : value;
    }

    /// <summary>By its letter or by its text.</summary>
    private AnswerResult? OptionIn(string sentence)
    {
        if (!Denial.IsMatch(sentence.Split(" but ")[^1]) && ChoiceResults.Within(sentence.Split(" but ")[^1], _options.Length) is { } named)
            return named;
        string[] said = [Normal(sentence), Normal(Copula.Split(sentence, 2)[^1])];
        return _options.Index().Where(option => said.Contains(Normal(option.Item))).ToArray() is [var only] ? ChoiceResults.Of(only.Index) : null;
    }

    private AnswerResult? ValueOf(string phrase, int maxWords)
    {
        var normal = Normal(phrase);
        if ((_wantsNumber || NumberResults.IsQuantity(Equation.Split(normal)[^1].Trim())) && NumberIn(normal) is { } number)
            return number;
        return normal is [.., not (':' or '?')] && normal.Length <= maxWords * MaxWordLength && normal.Count(' ') < maxWords ? new(ResultKind.Text, normal) : null;
    }

    /// <summary>The number behind the last equals sign, or the only one that the question does not have.</summary>
    private AnswerResult? NumberIn(string sentence)
    {
        var end = sentence.Split('=')[^1];
        if (Denial.IsMatch(sentence) || NoPlainNumber.IsMatch(end) || SeveralEquations.IsMatch(sentence))
            return null;
        var numbers = NumberResults.In(end).ToList();
        foreach (var given in numbers.Count > 1 ? _numbers : [])
            numbers.Remove(given);
        return numbers is [var only] ? only : null;
    }

    /// <summary>
    /// "Paris" for "The capital of France is Paris", whose other half only repeats the question. Not for "Is Mars or Venus larger?", where the repeated half is the answer.
    /// </summary>
    private string? Unwrapped(string sentence) => Copula.Split(sentence, 2) is not [var left, var right] || _words.Contains("or") ? null
        : (WordsOf(Subject.Replace(left, "")).All(_words.Contains), WordsOf(right).All(_words.Contains)) switch
        {
            (true, false) when !_words.Contains("which") || WordsOf(left).Length > 1 || FillerWords.Contains(Normal(left)) => Reason.Split(right, 2)[0],
            (false, true) when !_wantsNumber => left,
            _ => null,
        };

    [GeneratedRegex(@"(?:\b(?:answer|final result|correct (?:option|choice))(?: is\b:?| would be\b:?| ?:|\n)|^result:|^####(?= ?-?[0-9][0-9,.]*$)|<answer>"
        + @"|\b(?:antwort|réponse|respuesta|risposta|resposta|ответ)(?: ?:| (?:ist|lautet|est|es|è|é)\b:?)|答案[是为：:]+)\s*", RegexOptions.IgnoreCase | RegexOptions.Multiline)]
    private static partial Regex Marker { get; }

    /// <summary>Not behind an initial or a title.</summary>
    [GeneratedRegex(@"(?<=[.!?])(?<!\b(?:\p{Lu}|Dr|Mrs?|Ms|Mt|St)\.) +\s*|\n\s*|(?<=。)(?=.)|</answer>")]
    private static partial Regex SentenceEnd { get; }

    [GeneratedRegex(@",? (?:because|since)\b|, (?:which|as)\b|(?<=\p{Lu}\w{1,30}), (?:the|an?) (?=\p{Ll})| \((?=\p{L}{2})")]
    private static partial Regex Reason { get; }

    [GeneratedRegex(@" (?:is|are|was|were):? |(?<=^(?:[Ii]t|[Tt]hat))'s ")]
    private static partial Regex Copula { get; }

    /// <summary>An answer may have its own word for what was asked, as in "The currency of Japan".</summary>
    [GeneratedRegex("^[Tt]he [a-z]+ of ")]
    private static partial Regex Subject { get; }

    [GeneratedRegex(@"=|\b(?:(?:it|that|result|total|sum)(?: is|'s)|equals|gives|get) ")]
    private static partial Regex Equation { get; }

    [GeneratedRegex(@"^(?:yes|no|true|false)(?=[,.!\n]|$)", RegexOptions.IgnoreCase)]
    private static partial Regex YesOrNo { get; }

    [GeneratedRegex(@"\b(?:not|cannot|incorrect|wrong)\b|n't\b", RegexOptions.IgnoreCase)]
    private static partial Regex Denial { get; }

    /// <summary>Terms, bounds, times of day and dates: their number alone is not their value.</summary>
    [GeneratedRegex(@"[<>≤≥√π±]|\b(?:sqrt|pi|than|negative)\b|[0-9][xyzi]\b|\b[a-z] ?[-+/] ?[0-9]|[0-9] ?(?:[ap]\.?m|bce?)\b"
        + @"|\b(?:january|february|march|april|may|june|july|august|september|october|november|december)\b", RegexOptions.IgnoreCase)]
    private static partial Regex NoPlainNumber { get; }

    [GeneratedRegex(@"=[^=]{1,40}(?:,| and| or) \w ?=")]
    private static partial Regex SeveralEquations { get; }

    [GeneratedRegex(@"\b(?:how (?:many|much|old|long|far|tall|fast)|(?:what|which) year|number of|calculate|compute|solve|square)|[0-9]-[0-9]", RegexOptions.IgnoreCase)]
    private static partial Regex AsksForNumber { get; }

    [GeneratedRegex(@"(?:^|[.\n] ?)(?:is|are|was|were|does|did|has)\b|yes or no|true or false", RegexOptions.IgnoreCase)]
    private static partial Regex AsksYesOrNo { get; }

    [GeneratedRegex(@"^(?:please |(?:can|could) you )*(?:write|explain|describe|summari[sz]e|translate|rewrite|compare|list|why|tell me (?:a|about))\b", RegexOptions.IgnoreCase)]
    private static partial Regex AsksForText { get; }

    [GeneratedRegex(@"\\(?:text|math)[a-z]{0,4}\{([^{}]{0,200})\}")]
    private static partial Regex TextCommand { get; }

    [GeneratedRegex(@"\\[dt]?frac\{(-?[0-9]+)\}\{([0-9]+)\}")]
    private static partial Regex Fraction { get; }

    [GeneratedRegex(@"\\boxed\{((?:[^{}]|\{[^{}]{0,200}\}){1,200})\}")]
    private static partial Regex Box { get; }

    [GeneratedRegex(@"(?<![0-9])\*\*|\*\*(?![0-9])|\\[()\[\],!]|\\(?=[%$ ])|[$`""“”\r]|(?<=\^)\{(?=-?[0-9]+\})|(?<=\^\{-?[0-9]{1,9})\}")]
    private static partial Regex Markup { get; }

    [GeneratedRegex(@"^(?:the|an?) (?=\w)")]
    private static partial Regex Article { get; }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces { get; }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word { get; }
}
