using System.Text.RegularExpressions;

namespace Mesh.Serving.Results;

/// <summary>
/// Finds the results of the answers to one question. In doubt it finds none, because a false agreement is worse than a missed one. Safe for concurrent use.
/// </summary>
public sealed partial class ResultReader
{
    private const int MaxMarkers = 8;

    /// <summary>A short answer has at most so many words, or twice as many behind "The answer is".</summary>
    private const int MaxWords = 5, MaxWordLength = 12;

    private static readonly string[] FillerWords = ["the", "a", "an", "of", "it", "that", "s", "city", "state", "name"];

    private readonly HashSet<string> _words;
    private readonly AmountReader _amounts;
    private readonly string[] _options;
    private readonly bool _wantsNumber, _wantsText, _wantsYesOrNo;

    public ResultReader(string question)
    {
        question = PlainText.Of(question);
        (_words, _amounts, _options) = ([.. WordsOf(question), .. FillerWords], new(question), ChoiceResults.OptionsOf(question));
        (_wantsText, _wantsYesOrNo) = (AsksForText.IsMatch(question), AsksYesOrNo.IsMatch(question));
        _wantsNumber = !_wantsText && (AsksForNumber.IsMatch(question) || ((_amounts.GivenCount > 1 || AsksForMeasure.IsMatch(question))
            && !_wantsYesOrNo && !AsksForName.IsMatch(question)));
    }

    /// <summary>Whether it is a multiple-choice question.</summary>
    public bool HasOptions => _options.Length > 0;

    /// <param name="isCut">The answer ended at the token limit, so its last sentence is not its conclusion.</param>
    /// <returns>Null: it has nothing that can be compared.</returns>
    public AnswerResult? Read(string answer, bool isCut = false)
    {
        try
        {
            return Find(answer, isCut);
        }
        catch (OverflowException)
        {
            return null;
        }
    }

    private AnswerResult? Find(string answer, bool isCut)
    {
        answer = answer.Split("</think>")[^1].Trim();
        if (answer.StartsWith("<think>", StringComparison.Ordinal))
            return null;
        if (JsonResults.OfText(answer) is { } json)
            return json;
        var (text, hasCode) = (PlainText.Of(answer), answer.Contains("```", StringComparison.Ordinal));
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
        HashSet<string> bold = [.. PlainText.BoldParts(answer).Where(part => !part.StartsWith("Step", StringComparison.Ordinal))
            .SelectMany(_amounts.In).Select(amount => amount.Magnitude)];
        if (sentences.Length == 1)
            return isCut ? null : (_wantsNumber || (!_wantsText && Sum.IsMatch(first)) ? _amounts.ResultOf(first, bold) : null)
                ?? ValueOf(Unwrapped(first) ?? first, MaxWords);
        if (_wantsNumber)
            return isCut ? null : Working.ResultOf(sentences, _amounts, bold, one => WordsOf(one).Count(word => word.Length > 3 && _words.Contains(word)));
        if (_wantsText)
            return null;
        return (Unwrapped(first) ?? (isCut ? null : Unwrapped(sentences[^1]))) is { } core ? ValueOf(core, MaxWords)
            : !isCut && Sum.IsMatch(sentences[^1]) ? _amounts.ResultOf(sentences[^1], bold) : null;
    }

    private static string[] WordsOf(string text) => [.. Word.Matches(text).Select(word => word.Value.ToLowerInvariant())];

    /// <summary>Signs such as those of "C++" and "x > 2" stay.</summary>
    private static string Normal(string text) =>
        Article.Replace(Spaces.Replace(text.ToLowerInvariant().Replace("$", ""), " ").TrimEnd('.', '!', '。', ',', ' ').TrimStart(), "");

    /// <param name="rest">All that follows a marker such as "The answer is".</param>
    private AnswerResult? Stated(string rest, bool isCut)
    {
        if (ChoiceResults.AtStart(rest, _options.Length) is { } choice)
            return choice;
        var sentences = SentenceEnd.Split(rest, 2);
        if (isCut && sentences.Length == 1)
            return null;
        // "Answer:" may only introduce the working.
        if (_wantsNumber && !HasOptions && sentences is [var step, [_, ..] more] && Calculation.IsMatch(step) && more.Contains('='))
            return isCut ? null : Working.ResultOf(SentenceEnd.Split(rest), _amounts, [], _ => 0);
        var claim = Reason.Split(sentences[0], 2)[0];
        var value = ValueOf(Unwrapped(claim) ?? claim, 2 * MaxWords);
        return HasOptions ? OptionIn(sentences[0]) ?? OptionIn(claim) ?? (value?.Kind == ResultKind.Number ? OptionWith(value) ?? value : null) : value;
    }

    private AnswerResult? OptionWith(AnswerResult amount) =>
        _options.Index().Where(option => _amounts.IsAmount(option.Item) && amount.AgreesWith(_amounts.ResultOf(option.Item))).ToArray() is [var only]
            ? ChoiceResults.Of(only.Index) : null;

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
        var (normal, claim) = (Normal(phrase), phrase.TrimEnd('.', '!', '。', ',', ' ').TrimStart());
        if ((_wantsNumber || _amounts.IsAmount(Equation.Split(claim)[^1].Trim())) && _amounts.ResultOf(claim) is { } amount)
            return amount;
        return normal is [.., not (':' or '?')] && normal.Length <= maxWords * MaxWordLength && normal.Count(' ') < maxWords
            ? new(ResultKind.Text, normal) { Key = SpacedSign.Replace(normal, "$1") } : null;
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

    [GeneratedRegex(@"(?:\b(?:answer|final result|correct (?:option|choice))(?: is\b:?| would be\b:?| ?:|\n)|^result:"
        + @"|(?<!\S)####(?= ?-?\p{Sc}?[0-9][0-9,./]*(?:(?<!\.) ?(?-i:[a-z%€/]{1,12}))? ?$)|<answer>"
        + @"|\b(?:antwort|réponse|respuesta|risposta|resposta|ответ)(?: ?:| (?:ist|lautet|est|es|è|é)\b:?)|答案[是为：:]+)\s*", RegexOptions.IgnoreCase | RegexOptions.Multiline)]
    private static partial Regex Marker { get; }

    /// <summary>Not behind an initial or a title.</summary>
    [GeneratedRegex(@"(?<=[.!?])(?<!\b(?:\p{Lu}|Dr|Mrs?|Ms|Mt|St|Rs|Mio|Mrd|[Aa]pprox|ca|sq|cu|i\.e)\.)(?!(?<=[0-9]!) [a-z]) +\s*|\n\s*|(?<=。)(?=.)|</answer>")]
    private static partial Regex SentenceEnd { get; }

    [GeneratedRegex(@",? (?:because|since)\b|, (?:which|as)\b|(?<=\p{Lu}\w{1,30}), (?:the|an?) (?=\p{Ll})| \((?=\p{L}{2})")]
    private static partial Regex Reason { get; }

    [GeneratedRegex(@" (?:is|are|was|were):? |(?<=^(?:[Ii]t|[Tt]hat))'s ")]
    private static partial Regex Copula { get; }

    /// <summary>An answer may have its own word for what was asked, as in "The currency of Japan".</summary>
    [GeneratedRegex("^[Tt]he [a-z]+ of ")]
    private static partial Regex Subject { get; }

    [GeneratedRegex(@"=|\b(?:(?:it|that|result|total|sum)(?: is|'s|(?:'ll|'d| will| would) be)|equals|gives|get|(?<=^(?:it"
        + @"|that|the (?-i:[a-z]+)) )(?:costs|comes to|takes|weighs)) ", RegexOptions.IgnoreCase)]
    private static partial Regex Equation { get; }

    /// <summary>Such a sentence states an amount, however the question asked for it.</summary>
    [GeneratedRegex(@"^(?:so,? )?(?:(?:the|your) (?:total|sum|result|price|cost) (?:is|comes to)|you (?:pay|owe)|(?:it"
        + @"|that) (?:costs|comes to)|(?-i:[A-Z]{1,2}) =) ", RegexOptions.IgnoreCase)]
    private static partial Regex Sum { get; }

    [GeneratedRegex("[0-9] ?=")]
    private static partial Regex Calculation { get; }

    [GeneratedRegex(@"^(?:yes|no|true|false)(?=[,.!\n]|$)", RegexOptions.IgnoreCase)]
    private static partial Regex YesOrNo { get; }

    [GeneratedRegex(@"\b(?:not|cannot|incorrect|wrong)\b|n't\b", RegexOptions.IgnoreCase)]
    private static partial Regex Denial { get; }

    [GeneratedRegex(@"\b(?:how (?:many|much|old|long|far|tall|fast|high|deep|wide|heavy|big|large|hot|cold|warm|likely)|(?:what|which) year|number of"
        + @"|calculate|compute|solve|square|wie ?(?:viel|weit|lang|hoch)|was kostet|combien|cu[aá]nt[oa]|quant[oi]s?\b"
        + @"|сколько)|多少|[0-9]-[0-9]", RegexOptions.IgnoreCase)]
    private static partial Regex AsksForNumber { get; }

    /// <summary>"What is the area?" does, and "What country has the largest area?" does not.</summary>
    [GeneratedRegex(@"\b(?:(?:what(?:'s| is| was| are| were| will| would)|find|determine|estimate|give)(?: (?!(?:with|by|of|in|for)\b)[\w']{1,20}){0,4}|what)"
        + @" (?:price|cost|total|sum|amount|value|budget|revenue|profit|salary|balance|bill|fee|discount|rate|percent(?:age)?|fraction|share|probability|chance"
        + @"|average|distance|length|height|width|depth|area|volume|perimeter|circumference|radius|diameter|angle|mass|weight|speed|velocity|acceleration"
        + @"|temperature|(?:boiling|melting|freezing) point|duration|size|population|derivative|integral)(?=[?.,]|$| (?:of"
        + @"|in|for|from|to|at|on|that|between|after|is|do|does)\b)"
        + @"|\bwhat (?:do|does|did|will|would) [^.?]{1,80}\b(?:cost|weigh|pay|owe|come to)\b|\b(?:convert|simplify|expand"
        + @"|factor|differentiate|integrate|evaluate) \S{0,20} ?[0-9(^+]"
        + @"|\bwhat(?:'s| is) \p{Sc}?[0-9][0-9.,]{0,20}[ °%]", RegexOptions.IgnoreCase)]
    private static partial Regex AsksForMeasure { get; }

    [GeneratedRegex(@"(?:^|[.,:?\n] ?)(?:who|where(?= (?:is|are|was|were|d[oi]))|which (?:of them|person|team|country|city))\b", RegexOptions.IgnoreCase)]
    private static partial Regex AsksForName { get; }

    [GeneratedRegex(@"(?:^|[.\n] ?)(?:is|are|was|were|does|did|has)\b|yes or no|true or false", RegexOptions.IgnoreCase)]
    private static partial Regex AsksYesOrNo { get; }

    [GeneratedRegex(@"^(?:please |(?:can|could) you )*(?:write|explain|describe|summari[sz]e|translate|rewrite|compare|list|why|tell me (?:a|about))\b", RegexOptions.IgnoreCase)]
    private static partial Regex AsksForText { get; }

    [GeneratedRegex(@" ?([-+=<>≤≥,()]) ?")]
    private static partial Regex SpacedSign { get; }

    [GeneratedRegex(@"^(?:the|an?) (?=\w)")]
    private static partial Regex Article { get; }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces { get; }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word { get; }
}
