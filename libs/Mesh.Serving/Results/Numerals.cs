using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;
using Fractions;

namespace Mesh.Serving.Results;

/// <summary>Reads numbers in digits, and gives each exact value one spelling. Nothing is rounded, so 0.33 is not 1/3.</summary>
internal static partial class Numerals
{
    /// <summary>It also finds a date, a time, a range or a version whole, so that no part of it is taken for a number.</summary>
    public const string Pattern = @"(?:[0-9]{1,4}(?:[-/][0-9]{1,4}){2}(?![\w/^])|[0-9]{1,9} (?:and )?[0-9]{1,3}/[0-9]{1,3}(?![0-9])"
        + @"|(?:[1-9][0-9]{0,2}(?:[ '][0-9]{3}(?![0-9]))+|\.?[0-9]+)(?:[.,:][0-9]+)*(?:(?:[eE]| ?[x×*] ?10\^)[-+]?[0-9]+(?!\.[0-9]))?)";

    private const int MaxLength = 200, MaxDecimals = 400;

    /// <returns>Null: it is not a number.</returns>
    public static string? Canonical(string numeral) => ValueOf(numeral) is { } value ? Spell(value) : null;

    /// <returns>Null: it is not a number.</returns>
    public static Fraction? ValueOf(string numeral)
    {
        if (numeral.Length > MaxLength || Parts.Match(numeral) is not { Success: true, Groups: var parts } || Part("below", 1).IsZero)
            return null;
        var decimals = parts["decimals"].Value;
        var digits = BigInteger.Parse($"0{string.Concat(parts["whole"].Value.Where(char.IsAsciiDigit))}{decimals}", CultureInfo.InvariantCulture);
        var value = (new Fraction(digits) + new Fraction(Part("above", 0), Part("below", 1))) * Fraction.Pow(10, (int)Part("exponent", 0) - decimals.Length);
        return numeral.StartsWith('-') ? value * -1 : value;

        BigInteger Part(string name, int otherwise) => parts[name].Success ? BigInteger.Parse(parts[name].Value, CultureInfo.InvariantCulture) : otherwise;
    }

    /// <summary>A decimal number, or a reduced fraction where there is none.</summary>
    public static string Spell(Fraction value)
    {
        var (sign, above, below) = (value.IsNegative ? "-" : "", BigInteger.Abs(value.Numerator), value.IsZero ? 1 : value.Denominator);
        if (!BigInteger.ModPow(10, MaxDecimals, below).IsZero)
            return FormattableString.Invariant($"{sign}{above}/{below}");
        for (var (scaled, places) = (above, 0); ; scaled *= 10, places++)
            if ((scaled % below).IsZero && (scaled / below).ToString(CultureInfo.InvariantCulture).PadLeft(places + 1, '0') is var digits)
                return sign + (places == 0 ? digits : digits.Insert(digits.Length - places, "."));
    }

    /// <summary>A comma before three digits separates thousands. Any other is a decimal comma. An IP address is no number.</summary>
    [GeneratedRegex(@"^(?![0-9]+(?:\.[12][0-9]{2}){3}$)-?(?:(?<whole>[1-9][0-9]{0,2}(?:(?:,[0-9]{3})*|(?:,[0-9]{2})+),[0-9]{3})(?:\.(?<decimals>[0-9]+))?"
        + @"|(?<whole>[0-9]*|[0-9]{1,3}(?:[ '][0-9]{3})+)(?:[.,](?<decimals>[0-9]+))?|(?<whole>[1-9][0-9]{0,2}(?:\.[0-9]{3})+)(?:,(?<decimals>[0-9]+))?"
        + @"|(?<whole>[0-9]+) (?:and )?(?<above>[0-9]+)/(?<below>[0-9]+))(?:(?:[eE]| ?[x×*] ?10\^)(?<exponent>[-+]?[0-9]{1,2}))?$")]
    private static partial Regex Parts { get; }
}
