using Mesh.Templates.Refusals;

namespace Mesh.Templates.Values;

/// <summary>One rendering: what it may cost, and the moment that it takes for now.</summary>
internal sealed class Runtime(Budget budget, DateTimeOffset now)
{
    public Budget Budget { get; } = budget;
    public DateTimeOffset Now { get; } = now;

    /// <summary>Of the statement that runs.</summary>
    public int Line { get; set; }

    public string Text(object? value) => Texts.Of(value, Budget);

    /// <summary>The elements of a list, the keys of a dictionary, the letters of a text.</summary>
    public IReadOnlyList<object?> Items(object? value)
    {
        switch (value)
        {
            case ListValue list:
                return list;
            case DictionaryValue dictionary:
                Budget.Make(dictionary.Count);
                return [.. dictionary.Keys];
            case string text:
                Budget.Make(text.Length);
                return [.. text.EnumerateRunes().Select(rune => rune.ToString())];
            case Undefined:
                return [];
            default:
                throw new TemplateException($"{Texts.KindOf(value)} has no elements.");
        }
    }
}

/// <summary>Names with their values. What a loop or a macro sets, nobody outside of it sees.</summary>
internal sealed class Scope(Runtime runtime, Scope? outer)
{
    private readonly Dictionary<string, object?> _names = [];

    public Runtime Runtime { get; } = runtime;

    public object? this[string name]
    {
        get
        {
            for (var scope = this; scope is not null; scope = scope._outer)
                if (scope._names.TryGetValue(name, out var value))
                    return value;
            return new Undefined($"'{name}' is undefined.");
        }
        set => _names[name] = value;
    }

    private readonly Scope? _outer = outer;

    public Scope Inner() => new(Runtime, this);
}
