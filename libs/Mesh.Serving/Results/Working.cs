using System.Text.RegularExpressions;

namespace Mesh.Serving.Results;

/// <summary>Finds the result in an answer of several sentences. The last number will not do: a check, a remark or a courtesy often follows it.</summary>
internal static partial class Working
{
    /// <param name="bold">The magnitudes that the answer has in bold.</param>
    /// <param name="sharedWords">How many words of the question a sentence has.</param>
    public static AnswerResult? ResultOf(string[] sentences, AmountReader reader, HashSet<string> bold, Func<string, int> sharedWords)
    {
        var (steps, isChecking) = (new List<(string Text, List<Amount> Amounts)>(), false);
        foreach (var sentence in sentences.Select((one, i) => i == 0 || i == sentences.Length - 1 ? Label.Replace(one, "") : Label.Replace(one + " ", "").Trim()))
        {
            isChecking = steps.Count > 0 && (Check.IsMatch(sentence) || (isChecking && !Conclusion.IsMatch(sentence)));
            if (!isChecking && !Courtesy.IsMatch(sentence) && reader.In(sentence) is var amounts && (amounts.Count > 0 || sentence.Contains('=')))
                steps.Add((sentence, amounts));
        }
        var hasDigits = steps.Exists(step => step.Amounts.Exists(amount => !amount.IsWords && reader.IsNew(amount)));
        var closing = steps.Count > 0 && steps[^1].Text == sentences[^1] && Remainder.IsMatch(sentences[^1]) ? sentences[^1] : null;
        steps = steps.FindAll(step => step.Text.Contains('=') || step.Amounts.Exists(amount => reader.IsNew(amount) && !(amount.IsWords && hasDigits))
            || ((step.Text == closing || Conclusion.IsMatch(step.Text) || reader.IsAmount(step.Text.TrimEnd('.')))
                && !step.Text.EndsWith(':') && reader.ResultOf(step.Text, bold) is not null));
        if (steps is [])
            return null;
        // The solution of a system has a line for each unknown.
        var unknowns = steps.Select(step => Unknown.Match(step.Text)).Reverse().TakeWhile(line => line.Success).DistinctBy(line => line.Groups[2].Value).Reverse().ToList();
        if (unknowns.Count > 1)
            return reader.ResultOf(string.Join(", ", unknowns.Select(line => line.Groups[1].Value)));
        var (first, last) = (steps[0], steps[^1]);
        var result = reader.ResultOf(last.Text, bold);
        if (steps.Count == 1 || Conclusion.IsMatch(last.Text))
            return result;
        // The result may come first, with its explanation or other facts behind it.
        if (first.Text == sentences[0] && !first.Text.Contains('=') && reader.ResultOf(first.Text, bold) is { } opening
            && (bold.SetEquals([opening.Magnitude]) || (reader.IsAmount(first.Text.TrimEnd('.')) && first.Text != "1." && first.Amounts[0].Value is not null)
                || (reader.GivenCount < 2 && !last.Text.Contains('=')
                    && sharedWords(first.Text) >= sharedWords(last.Text) + (result?.Unit is null && opening.Unit is not null ? 0 : 1)
                    && (opening.Unit is null || opening.Unit != result?.Unit))))
            return opening;
        if (Breakdown.IsMatch(last.Text) && sharedWords(last.Text) == 0)
            return reader.ResultOf(steps[^2].Text, bold);
        // "That is about 3.1 miles" only converts the result.
        return Rounding.IsMatch(last.Text) && reader.ResultOf(steps[^2].Text, bold) is { Unit: not null } exact && exact.Unit != result?.Unit ? exact : result;
    }

    [GeneratedRegex(@"^[# ]*(?:Step [0-9]+[:.]? ?|[0-9]{1,2}[.)] )")]
    private static partial Regex Label { get; }

    [GeneratedRegex(@"^\W*(?:(?:to|let's|let me|let us|we can|you can|quick|sanity|as a) )?(?:double.)?(?:check(?:ing)?"
        + @"|verify(?:ing)?|verification|confirm|proof)\b",
        RegexOptions.IgnoreCase)]
    private static partial Regex Check { get; }

    [GeneratedRegex(@"^\W*(?:(?:I )?hope|(?:please )?note|thanks|thank you|keep in mind|for (?:comparison|reference)|fun fact|by the way|source|confidence)\b"
        + @"|\b(?:let me know|(?:any|more|other|further) questions|feel free|(?:happy|glad|here) to help|just ask"
        + @"|if you(?:'d)? (?:like|need|want)\W*$)|\?$|^\([A-Z].*\)$", RegexOptions.IgnoreCase)]
    private static partial Regex Courtesy { get; }

    [GeneratedRegex(@"^\W*(?:so|therefore|thus|hence|finally|actually|wait|sorry|correction|that (?:makes|leaves|gives))\b"
        + @"|\b(?:total|altogether|in all)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Conclusion { get; }

    [GeneratedRegex(@"^(?:[-*] )?(([a-z]) ?= ?-?[0-9][0-9./]{0,20}?)[.,]?$")]
    private static partial Regex Unknown { get; }

    [GeneratedRegex(@"\b(?:left|remains?|remaining|now)\b")]
    private static partial Regex Remainder { get; }

    [GeneratedRegex(@"^(?:(?:That|This|It) (?:includes|saves)|You save) ")]
    private static partial Regex Breakdown { get; }

    [GeneratedRegex(@"^(?:That|This)(?: is|'s) (?:about|roughly|approximately|around) ")]
    private static partial Regex Rounding { get; }
}
