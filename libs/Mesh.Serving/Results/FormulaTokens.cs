using System.Text.RegularExpressions;

namespace Mesh.Serving.Results;

/// <summary>Finds where a number or a formula within a sentence ends, and splits it into tokens.</summary>
internal static partial class FormulaTokens
{
    private const int MaxTokens = 150;
    private const string Functions = "sqrt|cbrt|frac|exp|ln|log|sinh|cosh|tanh|sin|cos|tan|cot|sec|csc|arcsin|arccos|arctan|abs";

    private static readonly HashSet<string> FunctionNames = [.. Functions.Split('|')];

    public static bool IsFunction(string token) => FunctionNames.Contains(token);

    /// <param name="at">Moves behind the last token.</param>
    /// <param name="isUnitAt">Whether a unit begins at a position, so that its letters are no variables.</param>
    /// <returns>Empty where no formula begins.</returns>
    /// <exception cref="OverflowException">The formula is too long.</exception>
    public static List<string> Read(string text, ref int at, Func<int, bool> isUnitAt)
    {
        var (tokens, complete, depth, isAfterOperand) = (new List<string>(), 0, 0, false);
        for (var found = Token.Match(text, at); found.Success; found = found.NextMatch())
        {
            if (tokens.Count > MaxTokens)
                throw new OverflowException();
            var (token, isSpaced) = (Standard(found.Value.TrimStart(' ', '\\')), text[found.Index] == ' ');
            var (isNumber, isLetters) = (found.Groups["number"].Success, found.Groups["letters"].Success);
            if (isAfterOperand && depth == 0
                && (isUnitAt(found.Index) || (isSpaced && (isNumber || token is "a" or "A" or "I" or "[" || (token == "(" && tokens[^1] != ")")))))
                break;
            depth += token is "(" or "[" or "{" ? 1 : token is ")" or "]" or "}" ? -1 : 0;
            if (depth < 0 || (token is "a" or "A" or "I" && text.AsSpan(found.Index + found.Length) is [' ', >= 'A', ..]))
                break;
            // The space in "1/2 x" shows that x is not below the line.
            if (isAfterOperand && isSpaced && char.IsLetter(token[0]) && tokens is [.., "/", _])
                tokens.Add("*");
            tokens.AddRange(isLetters ? token.Select(letter => $"{letter}") : [found.Groups["times"].Success ? "*" : token]);
            isAfterOperand = isNumber || isLetters || token is ")" or "]" or "}" or "π" or "θ";
            if (isAfterOperand && depth == 0)
                (complete, at) = (tokens.Count, found.Index + found.Length);
        }
        return tokens[..complete];
    }

    private static string Standard(string token) => token switch
    {
        "×" or "·" or "⋅" or "cdot" => "*",
        "÷" or "div" => "/",
        "**" => "^",
        "√" => "sqrt",
        "∛" => "cbrt",
        "dfrac" or "tfrac" => "frac",
        "pi" => "π",
        "theta" => "θ",
        _ => token,
    };

    /// <summary>Several letters are a product only where they touch a sign or a digit, as in "2xy" and "mc^2". An exponent is only its digits.</summary>
    [GeneratedRegex(@"\G {0,3}(?:(?<number>(?<=\^-?)[0-9]+(?:\.[0-9]+)?|" + Numerals.Pattern + @")|(?<times>(?<=[0-9] ?)x(?= ?\$?[0-9]))"
        + @"|(?:\\?(?:" + Functions + @"|pi|theta)|\\(?:[dt]frac|cdot|div))(?![A-Za-z])|\*\*|[-+*/^×·⋅÷√∛πθ()\[\]{}]"
        + @"|(?<letters>[A-Za-zα-ω]|(?!st|nd|rd|th|[ap]m)(?:(?<=[0-9{π]|\+ ?)[a-z]{2,3}|[a-z]{2}(?=\^| ?\+)))(?![A-Za-zÀ-ÖØ-öø-ž'_]|\.[a-z]|-[a-z]{3}))")]
    private static partial Regex Token { get; }
}
