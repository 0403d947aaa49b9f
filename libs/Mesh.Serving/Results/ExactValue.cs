using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using Fractions;

namespace Mesh.Serving.Results;

/// <summary>
/// The value of a formula, as a sum of rational multiples of square roots. A symbol such as x, π or sin(1) stands for a 96-bit hash of its name.
/// So equal polynomials have equal values, and others almost surely do not (the Schwartz-Zippel lemma). Floating point would let close values agree.
/// All operations throw <see cref="ArithmeticException"/> if the result is undefined or too large.
/// </summary>
internal sealed class ExactValue
{
    private const int MaxBits = 2048, MaxTerms = 8, MaxExponent = 1024, MaxRadicand = 1_000_000;

    /// <summary>Ordered by radicand, which has no square factor. A negative one makes the term imaginary.</summary>
    private readonly (long Radicand, Fraction Factor)[] _terms;
    private string? _text;

    private ExactValue(IEnumerable<(long Radicand, Fraction Factor)> terms, bool hasSymbol = false)
    {
        _terms = [.. terms.AggregateBy(term => term.Radicand, Fraction.Zero, (sum, term) => sum + term.Factor)
            .Where(sum => !sum.Value.IsZero).OrderBy(sum => sum.Key).Select(sum => (sum.Key, sum.Value))];
        HasSymbol = hasSymbol;
        if (_terms.Length > MaxTerms || _terms.Sum(term => term.Factor.Numerator.GetBitLength() + term.Factor.Denominator.GetBitLength()) > MaxBits)
            throw new OverflowException();
    }

    public bool HasSymbol { get; }

    public Fraction? Rational => HasSymbol ? null : _terms switch { [] => Fraction.Zero, [(1, var factor)] => factor, _ => (Fraction?)null };

    public static ExactValue Of(Fraction value) => new([(1, value)]);

    public static ExactValue Symbol(string name) =>
        name == "i" ? new([(-1, 1)]) : new([(1, new Fraction(new BigInteger(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 12))))], hasSymbol: true);

    public ExactValue Plus(ExactValue other) => new([.. _terms, .. other._terms], HasSymbol || other.HasSymbol);

    public ExactValue Times(Fraction factor) => Times(Of(factor));

    public ExactValue Times(ExactValue other) => new(
        from left in _terms
        from right in other._terms
        let common = (long)BigInteger.GreatestCommonDivisor(left.Radicand, right.Radicand)
        let sign = left.Radicand < 0 && right.Radicand < 0 ? -1 : 1
        select (checked(left.Radicand / common * (right.Radicand / common)), left.Factor * right.Factor * (sign * common)),
        HasSymbol || other.HasSymbol);

    public ExactValue Inverse()
    {
        if (_terms.Length is 0 or > 2)
            throw new ArithmeticException();
        var conjugate = new ExactValue(_terms.Select((term, i) => (term.Radicand, term.Factor * (i == 0 ? 1 : -1))), HasSymbol);
        return conjugate.Times(Fraction.One / Times(conjugate)._terms[0].Factor);
    }

    public ExactValue Power(ExactValue exponent)
    {
        if (exponent.Rational is not { } power || BigInteger.Abs(power.Numerator) > MaxExponent || power.Denominator > MaxExponent)
            return Symbol($"({this})^({exponent})");
        var (square, result) = (power.Denominator > 1 ? Root((int)power.Denominator) : this, Of(1));
        for (var rest = Math.Abs((int)power.Numerator); rest > 0; rest /= 2)
            (result, square) = (rest % 2 == 1 ? result.Times(square) : result, rest > 1 ? square.Times(square) : square);
        return power.IsNegative ? result.Inverse() : result;
    }

    public override string ToString() => _text ??=
        Rational is { } number ? Numerals.Spell(number) : string.Join('+', _terms.Select(term => $"{term.Factor}√{term.Radicand}"));

    private ExactValue Root(int degree)
    {
        if (_terms is [])
            return this;
        if (Rational is not { } number || degree > 5 || BigInteger.Abs(number.Numerator) * BigInteger.Pow(number.Denominator, degree - 1) > MaxRadicand)
            return Symbol($"root{degree}({this})");
        var (inside, outside) = ((long)(number.Numerator * BigInteger.Pow(number.Denominator, degree - 1)), new Fraction(1, number.Denominator));
        for (var factor = 2; (long)BigInteger.Pow(factor, degree) is var power && power <= Math.Abs(inside); factor++)
            while (inside % power == 0)
                (inside, outside) = (inside / power, outside * factor);
        return degree == 2 ? new([(inside, outside)])
            : (inside == 1 || (inside == -1 && degree % 2 == 1) ? Of(inside) : Symbol($"root{degree}({inside})")).Times(outside);
    }
}
