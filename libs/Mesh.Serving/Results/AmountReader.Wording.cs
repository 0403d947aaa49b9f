using System.Text.RegularExpressions;

namespace Mesh.Serving.Results;

// The words around an amount that tell its role.
internal sealed partial class AmountReader
{
    private const string About = "(?:about|approximately|approx\\.?|around|roughly|exactly|just|only|[~≈])";
    private const string Months = "(?:january|february|march|april|(?-i:May)|june|july|august|september|october|november|december)";

    [GeneratedRegex(@"\b(?:(?<up>r[io]se[sn]?|gr[eo]ws?|increase[sd]?|gain|profit|up)|(?<down>f[ae]lls?|drop(?:s|ped)?|decrease[sd]?|loss|down)) (?:by|of) \n"
        + @"|\n (?:(?<up>increase|gain|profit|higher)|(?<down>decrease|loss|lower)|(?<compass>(?:north|south)(?:-?east"
        + @"|-?west)?|east|west))\b", RegexOptions.IgnoreCase)]
    private static partial Regex Direction { get; }

    /// <summary>"In 2020" and "At 1 atm," say when the result holds.</summary>
    [GeneratedRegex(@"\G(?:(?<=\b(?:in|as of|since) )(?:1[5-9]|20)[0-9]{2}\b|(?<=^(?:at|after|with|for) )[^,]{1,30}, )", RegexOptions.IgnoreCase)]
    private static partial Regex Circumstance { get; }

    [GeneratedRegex(@"^when\b|\b(?:what|which) year", RegexOptions.IgnoreCase)]
    private static partial Regex AsksWhen { get; }

    [GeneratedRegex(Numerals.Pattern)]
    private static partial Regex Digits { get; }

    [GeneratedRegex(@"\b(?:(?<many>how many)|in|into|to)(?= (?![a-ln-z]\b))", RegexOptions.IgnoreCase)]
    private static partial Regex AsksForUnit { get; }

    [GeneratedRegex($"^(?:(?:{About}|in|the|an?) ?)?$", RegexOptions.IgnoreCase)]
    private static partial Regex Hedge { get; }

    [GeneratedRegex(@"^,?(?: [\p{L}/^23]+){0,3}$")]
    private static partial Regex FewWords { get; }

    [GeneratedRegex(@"(?<=[\w%°€])(?<![0-9][a-z]|\b(?:sin|cos|tan|ln|log|sqrt|cdot|is|x)) \((?![a-z] ?[-+^)])[^()]{1,100}\)(?! ?[-+*/×=^(])|"
        + @"(?<=[0-9].{0,40}),?(?<! but| and) (?:because|since|including|where)\b.*|^(?:Since|Because) [^,]{1,200}, |, not \S+|^[-*•] (?![0-9]+$)")]
    private static partial Regex Aside { get; }

    [GeneratedRegex(@"\b(?:so|therefore|thus|hence|leaving|which (?:means|leaves|gives|makes))\b|\\(?:Rightarrow|implies)|[⇒→]|[-=]>")]
    private static partial Regex Consequence { get; }

    [GeneratedRegex(@"[a-z](?:\^[0-9])? ?[-+]|[-+] ?[0-9]{0,9}[a-z]|^[0-9]+[a-z]$|^[a-z]\^[0-9]$")]
    private static partial Regex SumOfVariables { get; }

    /// <summary>Denials, bounds, dates, and formulas that were read only in part.</summary>
    [GeneratedRegex(@"(?:(?:\b(?:not|cannot|never|incorrect|wrong)|n't)\b(?:(?!\b(?:is|are|was)\b)[^,;]){0,60}"
        + @"|[<>≤≥≠±√^_{+×/÷∞∫]\W{0,3}|\|(?! )|^-|(?:\\[a-z]+|_\w{1,3})\W{0,3}|[a-z][(\[]"
        + $@"|\b(?:than|at least|at most|(?<!(?:adds?|sums?) )up to|over|under|below|above|root of|twice|half of|{Months}(?: [0-9]{{1,2}}[a-z]{{0,2}},?)?)) ?$",
        RegexOptions.IgnoreCase | RegexOptions.RightToLeft)]
    private static partial Regex ChangesFromBefore { get; }

    [GeneratedRegex(@"^(?: ?(?:[<>≤≥≠±√^_{}+×*÷]|\\[a-z])|[(|]|\.\\|!(?:[^ !]| (?-i:[a-z]))|/[^a-z]|-(?:first|second|third"
        + @"|[a-z]+th)\b| ?(?:[ap]\.?m|b\.?c|bce|squared|cubed|factorial|below zero"
        + $@"|or (?:more|less|fewer)|(?:is|was|would be) (?:not|wrong|incorrect)|isn't|(?:st|nd|rd|th)? ?(?:of )?{Months})\b)", RegexOptions.IgnoreCase)]
    private static partial Regex ChangesFromBehind { get; }

    [GeneratedRegex(@"\G(?:(?<=\b(?:no|this|that|which|the|each|any|an? \w{1,20}) )\w|(?:one|half) (?:of|can|cannot|must"
        + @"|[cw]ould|might|way|moment|\w+s)\b)", RegexOptions.IgnoreCase)]
    private static partial Regex Pronoun { get; }

    [GeneratedRegex(@"^ ?(?!(?:left|total|each|apiece|altogether|overall|now|today|here|again|too|more|remain\w*|\w+ly|st|nd|rd|th|ad|ce|units?"
        + @"|in|at|of|as|for|to|per|by|on|and|is|are|all|an?|so|if|or|after|when|with|this|right)\b)((?:\p{L}{2,20} (?!left"
        + @"|remain))?\p{L}{2,20}?)s?(?:[.,!。]|$| (?:long|away|in)\b)",
        RegexOptions.IgnoreCase)]
    private static partial Regex Noun { get; }

    [GeneratedRegex($@"(?:\b(?:is|are|was|were|be|equals?|equal to|(?:comes?|amounts?|simplifies) to|gives|get|makes|leaves|costs?|takes?|pays?):?|[:≈]) (?:{About} ?)?$")]
    private static partial Regex Statement { get; }

    [GeneratedRegex(@"\b(?:total (?:of|to|is)|totall?ing) $", RegexOptions.RightToLeft)]
    private static partial Regex Total { get; }

    [GeneratedRegex(@"\G(?: \w{1,20})? (?:in total|in all|altogether)\b")]
    private static partial Regex InTotal { get; }

    [GeneratedRegex(@"\b(?:and|or|but|while|whereas|remainder|maybe|perhaps|possibly)\b|;")]
    private static partial Regex Conjunction { get; }

    [GeneratedRegex(@"^,? ?(?:or|to|and|by|over|times|plus|minus|divided by|[-–+×*/:xR]|(?:with a )?remainder(?: of)?|out of|in)? ?$")]
    private static partial Regex Link { get; }

    [GeneratedRegex($@"^,? ?(?:(?<rounded>≈)|(?:or|which is|that is,?|i\.e\.,?)(?<rounded> {About})?) ?$")]
    private static partial Regex Restatement { get; }
}
