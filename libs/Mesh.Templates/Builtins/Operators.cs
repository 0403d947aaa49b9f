using System.Text;
using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Builtins;

/// <summary>Python's operators.</summary>
internal static class Operators
{
    public static bool Compare(Runtime runtime, string comparison, object? left, object? right) => comparison switch
    {
        "==" => Truth.Same(left, right),
        "!=" => !Truth.Same(left, right),
        "in" => IsIn(runtime, left, right),
        "not in" => !IsIn(runtime, left, right),
        "<" => Truth.Compare(left, right) < 0,
        "<=" => Truth.Compare(left, right) <= 0,
        ">" => Truth.Compare(left, right) > 0,
        _ => Truth.Compare(left, right) >= 0,
    };

    public static bool IsIn(Runtime runtime, object? item, object? whole) => whole switch
    {
        string text => item is string part ? text.Contains(part, StringComparison.Ordinal) : throw new TemplateException($"{Texts.KindOf(item)} cannot be in a text."),
        DictionaryValue dictionary => item is not null && dictionary.ContainsKey(item),
        _ => runtime.Items(whole).Any(other => Truth.Same(item, other)),
    };

    public static object? Apply(Runtime runtime, string symbol, object? left, object? right)
    {
        if (symbol == "~")
            return Joined(runtime, runtime.Text(left), runtime.Text(right));
        foreach (var value in (ReadOnlySpan<object?>)[left, right])
            if (value is Undefined missing)
                throw new TemplateException(missing.Why);
        return (symbol, left, right) switch
        {
            ("+", string a, string b) => Joined(runtime, a, b),
            ("+", ListValue a, ListValue b) when a is TupleValue == b is TupleValue => Joined(runtime, a, b),
            ("*", string text, _) when Truth.Number(right) is long count => Repeated(runtime, text, count),
            ("*", _, string text) when Truth.Number(left) is long count => Repeated(runtime, text, count),
            ("*", ListValue list, _) when Truth.Number(right) is long count => Repeated(runtime, list, count),
            ("%", string format, _) => Formats.Percent(runtime, format, right),
            _ when Truth.Number(left) is { } a && Truth.Number(right) is { } b => Calculate(symbol, a, b),
            _ => throw new TemplateException($"'{symbol}' is not defined for {Texts.KindOf(left)} and {Texts.KindOf(right)}."),
        };
    }

    private static object Calculate(string symbol, object a, object b)
    {
        try
        {
            if (a is long x && b is long y && symbol != "/" && !(symbol == "**" && y < 0))
                return symbol switch
                {
                    "+" => checked(x + y),
                    "-" => checked(x - y),
                    "*" => checked(x * y),
                    "//" => x / y - (x % y != 0 && x < 0 != y < 0 ? 1 : 0),
                    "%" => x % y is var rest && rest != 0 && rest < 0 != y < 0 ? rest + y : rest,
                    _ => Power(x, y),
                };
        }
        catch (ArithmeticException fault)
        {
            throw new TemplateException(fault is DivideByZeroException ? "Division by zero." : "A number is too large.");
        }
        var (left, right) = (Truth.Real(a), Truth.Real(b));
        if (right == 0 && symbol is "/" or "//" or "%")
            throw new TemplateException("Division by zero.");
        return symbol switch
        {
            "+" => left + right,
            "-" => left - right,
            "*" => left * right,
            "/" => left / right,
            "//" => Math.Floor(left / right),
            "%" => left - right * Math.Floor(left / right),
            _ => Math.Pow(left, right),
        };
    }

    private static long Power(long value, long exponent)
    {
        var power = 1L;
        if (value is 0 or 1 or -1)
            return exponent == 0 || value == 1 ? 1 : value == 0 ? 0 : exponent % 2 == 0 ? 1 : -1;
        for (; exponent > 0; exponent--)
            power = checked(power * value);
        return power;
    }

    private static string Joined(Runtime runtime, string a, string b)
    {
        runtime.Budget.Make((long)a.Length + b.Length);
        return a + b;
    }

    private static ListValue Joined(Runtime runtime, ListValue a, ListValue b)
    {
        runtime.Budget.Make((long)a.Count + b.Count);
        return a is TupleValue ? new TupleValue([.. a, .. b]) : new ListValue([.. a, .. b]);
    }

    private static string Repeated(Runtime runtime, string text, long count)
    {
        count = Math.Max(0, count);
        runtime.Budget.Make(Size(text.Length, count));
        return new StringBuilder(text.Length * (int)count).Insert(0, text, (int)count).ToString();
    }

    private static ListValue Repeated(Runtime runtime, ListValue list, long count)
    {
        count = list.Count == 0 ? 0 : Math.Max(0, count);
        runtime.Budget.Make(Size(list.Count, count));
        return new(Enumerable.Repeat(list, (int)count).SelectMany(items => items));
    }

    private static long Size(int length, long count) => count > int.MaxValue ? long.MaxValue / 2 : length * count;
}
