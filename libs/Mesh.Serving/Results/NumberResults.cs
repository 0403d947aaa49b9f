using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Mesh.Serving.Results;

/// <summary>Finds numbers in a text, and gives each exact value one spelling. Nothing is rounded, so 0.33 is not 1/3.</summary>
internal static partial class NumberResults
{
    private const int MaxLength = 200, MaxDecimals = 400;

    /// <summary>A date, a time or a version is found whole, and is compared as text.</summary>
    public static AnswerResult[] In(string text) =>
        [.. Numeral.Matches(text).Select(found => Canonical(found.Value) is { } number ? new AnswerResult(ResultKind.Number, number) : new(ResultKind.Text, found.Value))];

    /// <summary>Whether the text is a number with at most a unit, such as "about 5 km".</summary>
    public static bool IsQuantity(string text) => Quantity.IsMatch(Numeral.Replace(text, "0"));

    /// <returns>A decimal number, or a reduced fraction where there is none. Null: it is not a number.</returns>
    public static string? Canonical(string numeral)
    {
        if (numeral.Length > MaxLength || Parts.Match(numeral) is not { Success: true, Groups: var parts })
            return null;
        var decimals = parts["decimals"].Value;
        var scale = 3 * Array.IndexOf(["", "thousand", "million", "billion", "trillion"], parts["scale"].Value.ToLowerInvariant());
        var exponent = (int)Parse(parts["exponent"].Value, 0) + scale - decimals.Length;
        var above = Parse(string.Concat(parts["whole"].Value.Where(char.IsAsciiDigit)) + decimals, 0) * BigInteger.Pow(10, Math.Max(exponent, 0));
        var below = Parse(parts["below"].Value, 1) * BigInteger.Pow(10, Math.Max(-exponent, 0));
        return below.IsZero ? null : (numeral[0] == '-' && !above.IsZero ? "-" : "") + Spell(above, below);

        static BigInteger Parse(string digits, int otherwise) => digits.Length == 0 ? otherwise : BigInteger.Parse(digits, CultureInfo.InvariantCulture);
    }

    private static string Spell(BigInteger above, BigInteger below)
    {
        var common = BigInteger.GreatestCommonDivisor(above, below);
        if (!BigInteger.ModPow(10, MaxDecimals, below / common).IsZero)
            return FormattableString.Invariant($"{above / common}/{below / common}");
        for (var (scaled, places) = (above, 0); ; scaled *= 10, places++)
            if ((scaled % below).IsZero && (scaled / below).ToString(CultureInfo.InvariantCulture).PadLeft(places + 1, '0') is var digits)
                return places == 0 ? digits : digits.Insert(digits.Length - places, ".");
    }

    [GeneratedRegex(@"(?<![A-Za-z0-9_.^])(?:(?<!\))-)?\.?[0-9]+(?:[.,:/-][0-9]+)*(?:(?:[eE]| ?[x×*] ?10\^|\^)[-+]?[0-9]+)?(?: (?:thousand|[mb]illion|trillion)\b)?")]
    private static partial Regex Numeral { get; }

    /// <summary>A comma before three digits separates thousands. Any other is a decimal comma.</summary>
    [GeneratedRegex(@"^-?(?:(?<whole>[1-9][0-9]{0,2}(?:,[0-9]{3})+)(?:\.(?<decimals>[0-9]+))?|(?<whole>[1-9][0-9]{0,2}(?:\.[0-9]{3})+),(?<decimals>[0-9]+)"
        + @"|(?<whole>[0-9]*)(?:[.,](?<decimals>[0-9]+))?)(?:/(?<below>[0-9]+))?(?:(?:[eE]| ?[x×*] ?10\^)(?<exponent>[-+]?[0-9]{1,2}))?(?: (?<scale>[a-z]+))?$")]
    private static partial Regex Parts { get; }

    /// <summary>"3 pm" and "44 BC" are not quantities: their words change the value.</summary>
    [GeneratedRegex(@"^(?:about |approximately |exactly |in |[~≈€£] ?)?0(?! ?(?:[ap]\.?m|bce?|pi)\b)(?: ?[%€£°][cf]?|(?: [\p{L}/²³^2-3]+){0,3})$", RegexOptions.IgnoreCase)]
    private static partial Regex Quantity { get; }
}
