namespace Mesh.Serving.Results;

/// <summary>Evaluates the tokens of a formula in LaTeX or plain text, by recursive descent.</summary>
internal sealed class Formula
{
    private readonly Queue<string> _tokens;

    private Formula(IEnumerable<string> tokens) => _tokens = new(tokens);

    private string Next => _tokens.TryPeek(out var token) ? token : "";

    private bool IsFactorNext => Next is not ("" or "+" or "-" or "*" or "/" or ")" or "]" or "}");

    /// <returns>Null: it is malformed, ambiguous, undefined or too large.</returns>
    public static ExactValue? ValueOf(IReadOnlyList<string> tokens)
    {
        try
        {
            return new Formula(tokens).SumUntil("");
        }
        catch (Exception fault) when (fault is FormatException or ArithmeticException)
        {
            return null;
        }
    }

    private bool Take(string token) => Next == token && (token == "" || _tokens.TryDequeue(out _));

    private ExactValue SumUntil(string end)
    {
        var sum = Product();
        while (Next is "+" or "-")
            sum = sum.Plus(Product());
        return Take(end) ? sum : throw new FormatException();
    }

    private ExactValue Product()
    {
        var product = Factor();
        while (Next is "*" or "/" || IsFactorNext)
        {
            // "C2H4" is a name, not a product.
            if (char.IsAsciiDigit(Next[0]))
                throw new FormatException();
            var divides = !Take("*") && Take("/");
            product = product.Times(divides ? Factor().Inverse() : Factor());
            // People mean both x/2 and 1/(2x) by "1/2x".
            if (divides && IsFactorNext)
                throw new FormatException();
        }
        return product;
    }

    private ExactValue Factor()
    {
        if (Next is "+" or "-")
            return _tokens.Dequeue() == "-" ? Factor().Times(-1) : Factor();
        var atom = Atom();
        return Take("^") ? atom.Power(Factor()) : atom;
    }

    private ExactValue Atom() => (_tokens.TryDequeue(out var token) ? token : "") switch
    {
        "(" => SumUntil(")"),
        "{" => SumUntil("}"),
        "[" => SumUntil("]"),
        "frac" => Atom().Times(Atom().Inverse()),
        "sqrt" => Root(Next == "[" ? Atom() : ExactValue.Of(2)),
        "cbrt" => Root(ExactValue.Of(3)),
        "exp" => ExactValue.Symbol("e").Power(Argument()),
        var name when FormulaTokens.IsFunction(name) => Call(name, Take("^") ? Factor() : ExactValue.Of(1)),
        [var first, ..] name when char.IsLetter(first) => ExactValue.Symbol(name),
        [_, ..] numeral when numeral != "-" && Numerals.ValueOf(numeral) is { } number => ExactValue.Of(number),
        _ => throw new FormatException(),
    };

    private ExactValue Root(ExactValue degree) => Atom().Power(degree.Inverse());

    /// <summary>sin^-1 is not the reciprocal.</summary>
    private ExactValue Call(string name, ExactValue power) =>
        power.Rational is { IsPositive: true } ? ExactValue.Symbol($"{name}({Argument()})").Power(power) : throw new FormatException();

    /// <summary>That of "sin 2x cos x" is 2x.</summary>
    private ExactValue Argument()
    {
        if (Next is "(" or "{")
            return Atom();
        var argument = Factor();
        while (IsFactorNext && !FormulaTokens.IsFunction(Next))
            argument = argument.Times(Factor());
        return argument;
    }
}
