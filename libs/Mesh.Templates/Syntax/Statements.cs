using System.Text;
using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Syntax;

/// <summary>How a statement ended: loops look at it.</summary>
internal enum Flow
{
    Next,
    Break,
    Continue,
}

internal abstract class Statement(int line)
{
    protected int Line { get; } = line;

    public Flow Run(Scope scope, StringBuilder output)
    {
        scope.Runtime.Line = Line;
        scope.Runtime.Budget.Step();
        return Do(scope, output);
    }

    protected abstract Flow Do(Scope scope, StringBuilder output);

    protected static void Write(Scope scope, StringBuilder output, string text)
    {
        scope.Runtime.Budget.Make(text.Length);
        output.Append(text);
    }
}

internal sealed class Body(IReadOnlyList<Statement> statements)
{
    public Flow Run(Scope scope, StringBuilder output)
    {
        foreach (var statement in statements)
            if (statement.Run(scope, output) is not Flow.Next and var flow)
                return flow;
        return Flow.Next;
    }

    /// <summary>Its text on its own.</summary>
    public string Text(Scope scope)
    {
        var output = new StringBuilder();
        scope.Runtime.Budget.Enter();
        Run(scope, output);
        scope.Runtime.Budget.Leave();
        return output.ToString();
    }
}

internal sealed class Text(string text, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        Write(scope, output, text);
        return Flow.Next;
    }
}

internal sealed class Output(Expression value, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        Write(scope, output, scope.Runtime.Text(value.In(scope)));
        return Flow.Next;
    }
}

internal sealed class If(IReadOnlyList<(Expression? Test, Body Body)> branches, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        foreach (var (test, body) in branches)
            if (test is null || Truth.Of(test.In(scope)))
                return body.Run(scope, output);
        return Flow.Next;
    }
}

/// <summary>A name, several in a tuple, or a field of a namespace.</summary>
internal sealed class Target(Expression to)
{
    public void Set(Scope scope, object? value) => Set(scope, to, value);

    private static void Set(Scope scope, Expression to, object? value)
    {
        switch (to)
        {
            case Name name:
                scope[name.Text] = value;
                break;
            case Member member:
                if (member.Of.In(scope) is not NamespaceValue space)
                    throw new TemplateException("Only the fields of a namespace can be set.");
                space.Fields[member.Key.In(scope)!] = value;
                break;
            case ListOf several:
                var items = scope.Runtime.Items(value);
                if (items.Count != several.Items.Count)
                    throw new TemplateException($"{items.Count} values were given to {several.Items.Count} names.");
                for (var i = 0; i < items.Count; i++)
                    Set(scope, several.Items[i], items[i]);
                break;
        }
    }
}

internal sealed class Set(Target target, Expression value, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        target.Set(scope, value.In(scope));
        return Flow.Next;
    }
}

/// <summary><c>{% set name | filter %}...{% endset %}</c>.</summary>
internal sealed class SetBlock(Target target, IReadOnlyList<Filter> filters, Body body, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        target.Set(scope, filters.Aggregate((object?)body.Text(scope.Inner()), (value, filter) => filter.Of(value, scope)));
        return Flow.Next;
    }
}

internal sealed class FilterBlock(IReadOnlyList<Filter> filters, Body body, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        Write(scope, output, scope.Runtime.Text(filters.Aggregate((object?)body.Text(scope.Inner()), (value, filter) => filter.Of(value, scope))));
        return Flow.Next;
    }
}

/// <summary><c>with</c> and what only groups: <c>generation</c>, which marks the assistant's part for training.</summary>
internal sealed class Block(IReadOnlyList<(Target Target, Expression Value)> names, Body body, bool hasScope, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        var inner = hasScope ? scope.Inner() : scope;
        foreach (var (target, value) in names)
            target.Set(inner, value.In(scope));
        return body.Run(inner, output);
    }
}

internal sealed class Jump(Flow flow, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output) => flow;
}

internal sealed record Parameter(string Name, Expression? Default);

internal sealed class Macro(string name, IReadOnlyList<Parameter> parameters, Body body, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        scope[name] = In(scope);
        return Flow.Next;
    }

    public Function In(Scope scope) => new(name, arguments =>
    {
        var (inner, runtime) = (scope.Inner(), scope.Runtime);
        for (var i = 0; i < parameters.Count; i++)
            inner[parameters[i].Name] = arguments.Has(i, parameters[i].Name) ? arguments[i, parameters[i].Name]
                : parameters[i].Default is { } otherwise ? otherwise.In(inner) : new Undefined($"'{parameters[i].Name}' of the macro '{name}' was not given.");
        inner["varargs"] = new TupleValue(arguments.Values.Skip(parameters.Count));
        var named = new DictionaryValue();
        foreach (var (key, value) in arguments.Named.Where(n => n.Key != "caller" && parameters.All(p => p.Name != n.Key)))
            named[key] = value;
        inner["kwargs"] = named;
        if (arguments.Named.TryGetValue("caller", out var caller))
            inner["caller"] = caller;
        var called = runtime.Line;
        var text = body.Text(inner);
        runtime.Line = called;
        return text;
    });
}

/// <summary><c>{% call macro() %}...{% endcall %}</c>: the macro gets the block as <c>caller</c>.</summary>
internal sealed class CallBlock(Expression of, ArgumentList arguments, Macro caller, int line) : Statement(line)
{
    protected override Flow Do(Scope scope, StringBuilder output)
    {
        if (of.In(scope) is not Function function)
            throw new TemplateException("'call' needs a macro.");
        var given = arguments.In(scope);
        Write(scope, output, scope.Runtime.Text(function.Call(new(scope.Runtime, given.Values, new Dictionary<string, object?>(given.Named) { ["caller"] = caller.In(scope) }))));
        return Flow.Next;
    }
}
