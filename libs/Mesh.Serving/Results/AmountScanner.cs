using System.Text.RegularExpressions;
using Fractions;

namespace Mesh.Serving.Results;

/// <summary>Finds all numbers and formulas in a text.</summary>
/// <param name="question">Its variables are no units, so "3t" answers a question about t^2.</param>
internal sealed partial class AmountScanner(string question)
{
    private const int MaxAmounts = 500;

    private readonly HashSet<char> _variables = [.. Variable.Matches(question).Select(found => found.Value[0])];
    private readonly bool _countsDozens = question.Contains("many dozen", StringComparison.OrdinalIgnoreCase);

    /// <exception cref="OverflowException">An amount is too large, or there are too many.</exception>
    public List<Amount> In(string text)
    {
        List<Amount> amounts = [];
        for (var start = Start.Match(text); start.Success;)
        {
            var next = amounts.Count < MaxAmounts ? Read(text, start.Index) : throw new OverflowException();
            if (next is not null && amounts is [.., var last] && text[last.End..next.Start] is "" or " " or " and " or ", " && Sum(last, next) is { } sum)
                amounts[^1] = sum;
            else if (next is not null)
                amounts.Add(next);
            start = Start.Match(text, next?.End ?? start.Index + 1);
        }
        return amounts;
    }

    /// <summary>"2 hours and 30 minutes" is one amount.</summary>
    private static Amount? Sum(Amount first, Amount second) =>
        (first, second) is ({ Value.Rational: { IsNegative: false } whole, Unit: { } large }, { Value.Rational: { IsNegative: false } rest, Unit: { } small })
        && large.Dimension == small.Dimension && small.Factor < large.Factor && rest * small.Factor < large.Factor && whole >= 1
            ? first with { End = second.End, Value = ExactValue.Of(whole + (rest * small.Factor / large.Factor)) } : null;

    private Amount? Read(string text, int start)
    {
        var at = start + Minus.Match(text, start).Length;
        var (sign, currency, from) = (at > start ? -1 : 1, Units.ReadCurrency(text, ref at), at);
        var words = NumberWords.Read(text, ref at);
        var value = words is { } number ? ExactValue.Of(number) : null;
        if (value is null)
        {
            var tokens = FormulaTokens.Read(text, ref at, end => IsUnitAt(text, end, currency));
            // "B12" and "(a)" are names.
            if (tokens is [] or ["N" or "n", "/", "A" or "a"] or [[>= 'A' and <= 'Z'], [>= '0' and <= '9', ..], ..]
                || tokens.TrueForAll(token => token is "(" or ")" || (token is [var letter] && char.IsAsciiLetter(letter))))
                return null;
            value = Formula.ValueOf(GroupedEuros.IsMatch(text, from) ? [text[from..at].Replace(".", "")] : tokens);
            // "5-10" and "4 x 6" may be a range and a size, and "(1,2)" a point. A member that repeats "17 + 25" has not said 42.
            if (value?.Rational is not null && Arithmetic.IsMatch(string.Join(' ', tokens)))
                value = null;
        }
        if (value is not null)
            value = Scaled(WithHalf(value), text, ref at, currency).Times(sign);
        var written = (sign < 0 ? "-" : "") + text[from..at];
        var unit = IsUnitAt(text, at, currency) ? Units.Read(text, ref at, currency) : currency;
        value = value is null ? null : WithHalf(value);
        return new(start, at, written, value, unit, words is not null);

        ExactValue WithHalf(ExactValue whole)
        {
            const string Half = " and a half";
            if (!text.AsSpan(at).StartsWith(Half))
                return whole;
            at += Half.Length;
            return whole.Plus(ExactValue.Of(new Fraction(whole.Rational is { IsNegative: true } ? -1 : 1, 2)));
        }
    }

    private ExactValue Scaled(ExactValue value, string text, ref int at, Unit? currency)
    {
        for (; ScaleAt(text, at, currency) is ({ } scale, var length); at += length)
            value = value.Times(scale);
        return value;
    }

    private (Fraction? Scale, int Length) ScaleAt(string text, int at, Unit? currency)
    {
        var found = Scale.Match(text, at);
        var word = found.Value.ToLowerInvariant();
        if (currency is not null || found.Value is "k" or "M" || found.Groups["money"].Success)
            word = word switch { "k" => "thousand", "m" or "mm" or "mn" => "million", "b" => "billion", "t" => "trillion", _ => word };
        return (_countsDozens ? null : NumberWords.ScaleOf(word.Trim()), found.Length);
    }

    /// <summary>A unit or a scale.</summary>
    private bool IsUnitAt(string text, int at, Unit? currency)
    {
        if (Letter.Match(text, at) is { Success: true } letter && (_variables.Contains(letter.Groups[1].Value[0]) || letter.Groups["term"].Success))
            return false;
        var end = at;
        Units.Read(text, ref end, currency);
        return end > at || ScaleAt(text, at, currency).Scale is not null;
    }

    [GeneratedRegex(@"(?<![A-Za-zÀ-ÖØ-öø-ž0-9_.^\\]|[A-Za-z]')(?:[A-Za-z0-9π√∛(]|(?<![)%])-(?! )|\.[0-9])|[\\\p{Sc}]")]
    private static partial Regex Start { get; }

    [GeneratedRegex(@"\G(?:-(?=\p{Sc})|(?<![0-9] )(?:minus|negative) )", RegexOptions.IgnoreCase)]
    private static partial Regex Minus { get; }

    [GeneratedRegex(@"\G ?(?:[万亿]|\p{L}{1,12})(?=(?<money> (?:dollars|euros|USD|EUR))?)")]
    private static partial Regex Scale { get; }

    /// <summary>Those who write the euro behind the number group thousands with a point.</summary>
    [GeneratedRegex(@"\G-?[1-9][0-9]{0,2}\.[0-9]{3} ?(?:€|EUR\b|Euro\b)(?!/| per )")]
    private static partial Regex GroupedEuros { get; }

    [GeneratedRegex(@"^(?!.*(?:sqrt|frac)).*[0-9)] [-+*] (?!10 \^)|^\( (?:- )?[0-9]+,[0-9]+ \)$")]
    private static partial Regex Arithmetic { get; }

    [GeneratedRegex(@"\G(?:([A-Za-z])\b(?<term>(?:\^[0-9])? ?[-+] ?(?:[0-9]|[a-z]\b))?|(?<![0-9]) (?<1>[A-Za-z])\b)")]
    private static partial Regex Letter { get; }

    [GeneratedRegex(@"(?<![A-Za-z'/]|[0-9] )[A-Za-z](?=\^| ?[+=]| - )|(?<=[a-z]\(|\+ ?[0-9]{0,3}|terms of |respect to )[A-Za-z]\b")]
    private static partial Regex Variable { get; }
}
