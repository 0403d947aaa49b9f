using System.Globalization;
using Mesh.Templates.Refusals;

namespace Mesh.Templates.Syntax;

/// <summary>Expressions, weakest binding first; see Jinja's "Expressions".</summary>
internal class ExpressionParser(List<Token> tokens, int depth) : TokenReader(tokens, depth)
{
    private static readonly string[] Comparisons = ["==", "!=", "<", "<=", ">", ">="], Sums = ["+", "-"], Products = ["*", "/", "//", "%"];
    /// <summary>One, or several with commas, which make a tuple.</summary>
    protected Expression Tuple(bool hasConditions = true)
    {
        var first = hasConditions ? Expression() : Or();
        if (!Next.Is(","))
            return first;
        var items = new List<Expression> { first };
        while (TakeIf(",") && !EndsTuple)
            items.Add(hasConditions ? Expression() : Or());
        return new ListOf(items, isTuple: true);
    }

    private bool EndsTuple => Next.Kind is TokenKind.EndTag or TokenKind.EndOutput or TokenKind.End || Next.Is(")") || Next.IsWord("in");

    public Expression Expression()
    {
        Enter();
        var value = Or();
        while (TakeWord("if"))
        {
            var test = Or();
            value = new Condition(test, value, TakeWord("else") ? Expression() : null);
        }
        Leave();
        return value;
    }

    protected Expression Or()
    {
        var left = And();
        while (TakeWord("or"))
            left = new Both(left, And(), isAnd: false);
        return left;
    }

    private Expression And()
    {
        var left = Inverse();
        while (TakeWord("and"))
            left = new Both(left, Inverse(), isAnd: true);
        return left;
    }

    private Expression Inverse()
    {
        if (!TakeWord("not"))
            return Compared();
        Enter();
        var value = new Not(Inverse());
        Leave();
        return value;
    }

    private Expression Compared()
    {
        var first = Sum();
        var rest = new List<(string, Expression)>();
        while (true)
        {
            if (Next.Kind == TokenKind.Symbol && Comparisons.Contains(Next.Text))
                rest.Add((Take().Text, Sum()));
            else if (TakeWord("in"))
                rest.Add(("in", Sum()));
            else if (Next.IsWord("not") && AfterNext.IsWord("in"))
            {
                (_, _) = (Take(), Take());
                rest.Add(("not in", Sum()));
            }
            else
                return rest.Count == 0 ? first : new Comparison(first, rest);
        }
    }

    private Expression Sum() => Chain(Sums, () => Chain(["~"], () => Chain(Products, Power)));

    private Expression Power() => Chain(["**"], () => Unary(hasFilters: true));

    private Expression Chain(string[] symbols, Func<Expression> next)
    {
        var left = next();
        while (Next.Kind == TokenKind.Symbol && symbols.Contains(Next.Text))
            left = new Operation(Take().Text, left, next());
        return left;
    }

    private Expression Unary(bool hasFilters)
    {
        Enter();
        var value = TakeIf("-") ? new Negative(Unary(hasFilters: false)) : TakeIf("+") ? Unary(hasFilters: false) : Postfix(Primary());
        Leave();
        return hasFilters ? Filtered(value) : value;
    }

    private Expression Primary()
    {
        var token = Next;
        switch (token.Kind)
        {
            case TokenKind.Name:
                Take();
                return token.Text switch
                {
                    "true" or "True" => new Literal(true),
                    "false" or "False" => new Literal(false),
                    "none" or "None" => new Literal(null),
                    _ => new Name(token.Text),
                };
            case TokenKind.String:
                var text = "";
                while (Next.Kind == TokenKind.String)
                    text += Take().Text;
                return new Literal(text);
            case TokenKind.Integer:
                Take();
                return long.TryParse(token.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                    ? new Literal(number)
                    : throw new TemplateException($"{token.Text} is too large.", token.Line);
            case TokenKind.Float:
                Take();
                return new Literal(double.Parse(token.Text, CultureInfo.InvariantCulture));
        }
        if (TakeIf("("))
        {
            if (TakeIf(")"))
                return new ListOf([], isTuple: true);
            var value = Tuple();
            Expect(")");
            return value;
        }
        if (TakeIf("["))
            return new ListOf(Several("]", Expression), isTuple: false);
        if (TakeIf("{"))
            return new DictionaryOf(Several("}", () =>
            {
                var key = Expression();
                Expect(":");
                return (key, Expression());
            }));
        throw Unexpected("a value");
    }

    private List<T> Several<T>(string end, Func<T> read)
    {
        var items = new List<T>();
        while (!TakeIf(end))
        {
            if (items.Count > 0)
                Expect(",");
            if (TakeIf(end))
                break;
            items.Add(read());
        }
        return items;
    }

    private Expression Postfix(Expression value)
    {
        while (true)
        {
            if (TakeIf("."))
                value = Next.Kind == TokenKind.Integer ? new Member(value, Primary(), isDotted: false) : new Member(value, new Literal(ExpectName()), isDotted: true);
            else if (TakeIf("["))
                value = Subscript(value);
            else if (Next.Is("("))
                value = new Call(value, Arguments());
            else
                return value;
        }
    }

    private Expression Subscript(Expression value)
    {
        var from = Next.Is(":") ? null : Tuple();
        if (!TakeIf(":"))
        {
            Expect("]");
            return new Member(value, from!, isDotted: false);
        }
        var to = Next.Is(":") || Next.Is("]") ? null : Expression();
        var step = TakeIf(":") && !Next.Is("]") ? Expression() : null;
        Expect("]");
        return new Slice(value, from, to, step);
    }

    protected ArgumentList Arguments()
    {
        Expect("(");
        var (values, named) = (new List<Expression>(), new List<(string, Expression)>());
        var (rest, namedRest) = ((Expression?)null, (Expression?)null);
        _ = Several(")", () =>
        {
            if (TakeIf("**"))
                namedRest = Expression();
            else if (TakeIf("*"))
                rest = Expression();
            else if (Next.Kind == TokenKind.Name && AfterNext.Is("="))
            {
                var name = Take().Text;
                Expect("=");
                named.Add((name, Expression()));
            }
            else if (named.Count == 0)
                values.Add(Expression());
            else
                throw new TemplateException("A positional argument follows a keyword argument.", Line);
            return 0;
        });
        return new(values, named, rest, namedRest);
    }

    private Expression Filtered(Expression value)
    {
        while (true)
        {
            if (Next.Is("|"))
                value = ReadFilter(value);
            else if (TakeWord("is"))
                value = ReadTest(value);
            else if (Next.Is("("))
                value = new Call(value, Arguments());
            else
                return value;
        }
    }

    protected Filter ReadFilter(Expression? value)
    {
        Expect("|");
        var (line, name) = (Line, DottedName());
        try
        {
            return new(value, name, Next.Is("(") ? Arguments() : ArgumentList.Empty);
        }
        catch (TemplateException fault) when (fault.Line == 0)
        {
            throw new TemplateException(fault.Reason, line);
        }
    }

    private Expression ReadTest(Expression value)
    {
        var (line, isNot, name) = (Line, TakeWord("not"), DottedName());
        var arguments = ArgumentList.Empty;
        if (Next.Is("("))
            arguments = Arguments();
        else if ((Next.Kind is TokenKind.Name or TokenKind.String or TokenKind.Integer or TokenKind.Float || Next.Is("[") || Next.Is("{"))
            && Next is not { Kind: TokenKind.Name, Text: "else" or "or" or "and" or "is" or "if" or "in" or "not" })
            arguments = new([Postfix(Primary())], [], null, null);
        try
        {
            var test = new Test(value, name, arguments);
            return isNot ? new Not(test) : test;
        }
        catch (TemplateException fault) when (fault.Line == 0)
        {
            throw new TemplateException(fault.Reason, line);
        }
    }

    private string DottedName()
    {
        var name = ExpectName();
        while (TakeIf("."))
            name += "." + ExpectName();
        return name;
    }
}
