using Mesh.Templates.Builtins;
using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Syntax;

internal abstract class Expression
{
    public object? In(Scope scope)
    {
        var budget = scope.Runtime.Budget;
        budget.Step();
        budget.Enter();
        var value = Evaluate(scope);
        budget.Leave();
        return value;
    }

    protected abstract object? Evaluate(Scope scope);
}

internal sealed class Literal(object? value) : Expression
{
    public object? Value { get; } = value;

    protected override object? Evaluate(Scope scope) => Value;
}

internal sealed class Name(string name) : Expression
{
    public string Text { get; } = name;

    protected override object? Evaluate(Scope scope) => scope[Text];
}

internal sealed class ListOf(IReadOnlyList<Expression> items, bool isTuple) : Expression
{
    public IReadOnlyList<Expression> Items { get; } = items;

    protected override object? Evaluate(Scope scope)
    {
        var values = Items.Select(item => item.In(scope));
        return isTuple ? new TupleValue(values) : new ListValue(values);
    }
}

internal sealed class DictionaryOf(IReadOnlyList<(Expression Key, Expression Value)> pairs) : Expression
{
    protected override object? Evaluate(Scope scope)
    {
        var dictionary = new DictionaryValue();
        foreach (var (key, value) in pairs)
            dictionary[key.In(scope) ?? throw new TemplateException("none cannot be a key.")] = value.In(scope);
        return dictionary;
    }
}

/// <summary><c>a.b</c> and <c>a[b]</c>. The first finds methods before fields, the second fields alone.</summary>
internal sealed class Member(Expression of, Expression key, bool isDotted) : Expression
{
    public Expression Of { get; } = of;
    public Expression Key { get; } = key;

    protected override object? Evaluate(Scope scope)
    {
        var (value, key) = (Of.In(scope), Key.In(scope));
        if (value is Undefined missing)
            throw new TemplateException(missing.Why);
        if (isDotted && Methods.Find(value, (string)key!) is { } method)
            return method;
        if (Find(scope.Runtime, value, key) is { } found)
            return found;
        if (!isDotted && key is string name && Methods.Find(value, name) is { } other)
            return other;
        return Has(value, key) ? null : new Undefined($"{Texts.KindOf(value)} has no '{scope.Runtime.Text(key)}'.");
    }

    private static bool Has(object? value, object? key) => value switch
    {
        DictionaryValue dictionary => key is not null && dictionary.ContainsKey(key),
        NamespaceValue space => key is not null && space.Fields.ContainsKey(key),
        ListValue list => Truth.Number(key) is long index && index >= -list.Count && index < list.Count,
        _ => false,
    };

    private static object? Find(Runtime runtime, object? value, object? key) => value switch
    {
        DictionaryValue dictionary => key is null ? null : dictionary.GetValueOrDefault(key),
        NamespaceValue space => key is null ? null : space.Fields.GetValueOrDefault(key),
        LoopValue loop => loop.Field(key as string),
        string or ListValue when Truth.Number(key) is long index && runtime.Items(value) is var items =>
            index >= -items.Count && index < items.Count ? items[(int)(index < 0 ? index + items.Count : index)] : null,
        _ => null,
    };
}

/// <summary><c>a[from:to:step]</c> of a list or a text.</summary>
internal sealed class Slice(Expression of, Expression? from, Expression? to, Expression? step) : Expression
{
    protected override object? Evaluate(Scope scope)
    {
        var value = of.In(scope);
        if (value is not (string or ListValue))
            throw new TemplateException(value is Undefined missing ? missing.Why : $"{Texts.KindOf(value)} has no parts.");
        var items = scope.Runtime.Items(value);
        var by = Index(step, scope) ?? 1;
        if (by == 0)
            throw new TemplateException("The step of a slice is 0.");
        var (least, most) = by > 0 ? (0L, (long)items.Count) : (-1L, items.Count - 1L);
        var (first, last) = (Edge(Index(from, scope), by > 0 ? least : most), Edge(Index(to, scope), by > 0 ? most : least));
        var parts = new ListValue();
        for (var at = first; by > 0 ? at < last : at > last; at += by)
            parts.Add(items[(int)at]);
        scope.Runtime.Budget.Make(parts.Count);
        return value is string ? string.Concat(parts) : value is TupleValue ? new TupleValue(parts) : parts;

        long Edge(long? index, long otherwise) => index is { } given ? Math.Clamp(given < 0 ? given + items.Count : given, least, most) : otherwise;
    }

    private static long? Index(Expression? at, Scope scope) => at?.In(scope) switch
    {
        null => null,
        var value when Truth.Number(value) is long index => Math.Clamp(index, int.MinValue, int.MaxValue),
        _ => throw new TemplateException("The bounds of a slice must be whole numbers."),
    };
}

internal sealed class Call(Expression of, ArgumentList arguments) : Expression
{
    protected override object? Evaluate(Scope scope) => of.In(scope) switch
    {
        Function function => function.Call(arguments.In(scope)),
        LoopValue loop => loop.Again(arguments.In(scope)),
        Undefined missing => throw new TemplateException(missing.Why),
        var value => throw new TemplateException($"{Texts.KindOf(value)} cannot be called."),
    };
}

/// <summary>What stands between the brackets of a call, <c>*list</c> and <c>**dictionary</c> included.</summary>
internal sealed record ArgumentList(IReadOnlyList<Expression> Values, IReadOnlyList<(string Name, Expression Value)> Named, Expression? Rest, Expression? NamedRest)
{
    public static readonly ArgumentList Empty = new([], [], null, null);

    public Arguments In(Scope scope, object? first = null, bool hasFirst = false)
    {
        var values = new List<object?>(Values.Count + 1);
        if (hasFirst)
            values.Add(first);
        values.AddRange(Values.Select(v => v.In(scope)));
        if (Rest is not null)
            values.AddRange(scope.Runtime.Items(Rest.In(scope)));
        if (Named.Count == 0 && NamedRest is null)
            return new(scope.Runtime, values);
        var named = new Dictionary<string, object?>();
        foreach (var (name, value) in Named)
            named[name] = value.In(scope);
        foreach (var (name, value) in NamedRest?.In(scope) as DictionaryValue ?? [])
            named[scope.Runtime.Text(name)] = value;
        return new(scope.Runtime, values, named);
    }
}

internal sealed class Filter(Expression? of, string name, ArgumentList arguments) : Expression
{
    private readonly Func<Arguments, object?> _filter = Filters.Find(name);

    /// <summary>Without a value of its own it filters what it is given: the text of a block.</summary>
    public object? Of(object? value, Scope scope) => _filter(arguments.In(scope, value, hasFirst: true));

    protected override object? Evaluate(Scope scope) => Of(of?.In(scope), scope);
}

internal sealed class Test(Expression of, string name, ArgumentList arguments) : Expression
{
    private readonly Func<Arguments, bool> _test = Tests.Find(name);

    protected override object? Evaluate(Scope scope) => _test(arguments.In(scope, of.In(scope), hasFirst: true));
}

internal sealed class Condition(Expression test, Expression then, Expression? otherwise) : Expression
{
    protected override object? Evaluate(Scope scope) => Truth.Of(test.In(scope))
        ? then.In(scope)
        : otherwise is null ? new Undefined("A condition without 'else' does not hold.") : otherwise.In(scope);
}

internal sealed class Not(Expression of) : Expression
{
    protected override object? Evaluate(Scope scope) => !Truth.Of(of.In(scope));
}

/// <summary><c>and</c>, <c>or</c>: the first value that decides, as it is.</summary>
internal sealed class Both(Expression left, Expression right, bool isAnd) : Expression
{
    protected override object? Evaluate(Scope scope) => left.In(scope) is var value && Truth.Of(value) == isAnd ? right.In(scope) : value;
}

/// <summary><c>a &lt; b == c</c>: each neighbour is compared.</summary>
internal sealed class Comparison(Expression first, IReadOnlyList<(string Operator, Expression Right)> rest) : Expression
{
    protected override object? Evaluate(Scope scope)
    {
        var left = first.In(scope);
        foreach (var (comparison, next) in rest)
        {
            var right = next.In(scope);
            if (!Operators.Compare(scope.Runtime, comparison, left, right))
                return false;
            left = right;
        }
        return true;
    }
}

internal sealed class Operation(string symbol, Expression left, Expression right) : Expression
{
    protected override object? Evaluate(Scope scope) => Operators.Apply(scope.Runtime, symbol, left.In(scope), right.In(scope));
}

internal sealed class Negative(Expression of) : Expression
{
    protected override object? Evaluate(Scope scope) => Operators.Apply(scope.Runtime, "-", 0L, of.In(scope));
}
