using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Builtins;

/// <summary>Jinja's filters of lists. An attribute may be a path: <c>function.name</c>.</summary>
internal static class ListFilters
{
    public static readonly Dictionary<string, Func<Arguments, object?>> All = new()
    {
        ["list"] = a => new ListValue(Items(a)),
        ["first"] = a => Items(a) is [var first, ..] ? first : new Undefined("An empty list has no first element."),
        ["last"] = a => Items(a) is [.., var last] ? last : new Undefined("An empty list has no last element."),
        ["reverse"] = a => a.Values[0] is string ? string.Concat(Items(a).Reverse()) : new ListValue(Items(a).Reverse()),
        ["join"] = a => Methods.Joined(a.Runtime, a.Runtime.Text(a[1, "d", ""]), a[2, "attribute"] is { } attribute ? Items(a).Select(item => Get(item, attribute)) : Items(a)),
        ["items"] = a => a.Values[0] switch
        {
            Undefined => new ListValue(),
            DictionaryValue dictionary => Methods.Items(a.Runtime, dictionary),
            _ => throw new TemplateException("Only a dictionary has items."),
        },
        ["dictsort"] = DictionarySort,
        ["sort"] = a => new ListValue(Sorted(a, Items(a), item => Key(item, a[3, "attribute"], a.Flag(2, "case_sensitive")), a.Flag(1, "reverse"))),
        ["unique"] = a => new ListValue(Items(a).DistinctBy(item => Key(item, a[2, "attribute"], a.Flag(1, "case_sensitive")) ?? "", Equality.Instance)),
        ["min"] = a => Items(a) is { Count: > 0 } items ? items.Aggregate((x, y) => Truth.Compare(y, x) < 0 ? y : x) : new Undefined("An empty list has no least element."),
        ["max"] = a => Items(a) is { Count: > 0 } items ? items.Aggregate((x, y) => Truth.Compare(y, x) > 0 ? y : x) : new Undefined("An empty list has no greatest element."),
        ["sum"] = a => Items(a).Select(item => a[1, "attribute"] is { } attribute ? Get(item, attribute) : item)
            .Aggregate(a[2, "start", 0L], (x, y) => Operators.Apply(a.Runtime, "+", x, y)),
        ["map"] = Map,
        ["select"] = a => Select(a, isAttribute: false, wanted: true),
        ["reject"] = a => Select(a, isAttribute: false, wanted: false),
        ["selectattr"] = a => Select(a, isAttribute: true, wanted: true),
        ["rejectattr"] = a => Select(a, isAttribute: true, wanted: false),
        ["groupby"] = a => new ListValue(Sorted(a, Items(a), item => Get(item, a[1, "attribute"]), false)
            .GroupBy(item => Get(item, a[1, "attribute"]) ?? "", Equality.Instance).Select(g => new TupleValue([g.Key, new ListValue(g)]))),
        ["batch"] = a => new ListValue(Items(a).Chunk((int)Math.Clamp(a.Integer(1, "linecount"), 1, int.MaxValue)).Select(part => new ListValue(part))),
    };

    private static IReadOnlyList<object?> Items(Arguments a) => a.Runtime.Items(a.Values[0]);

    private static object? Get(object? item, object? attribute)
    {
        foreach (var part in attribute is string path ? path.Split('.') : new[] { attribute })
            item = item switch
            {
                Undefined missing => throw new TemplateException(missing.Why),
                DictionaryValue fields when part is not null && fields.TryGetValue(part, out var value) => value,
                ListValue list when (part is long index || long.TryParse(part as string, out index)) && index >= 0 && index < list.Count => list[(int)index],
                _ => new Undefined($"{Texts.KindOf(item)} has no '{part}'."),
            };
        return item;
    }

    private static object? Key(object? item, object? attribute, bool isExact)
    {
        var key = attribute is null ? item : Get(item, attribute);
        return key is string text && !isExact ? text.ToLowerInvariant() : key;
    }

    private static IEnumerable<object?> Sorted(Arguments a, IReadOnlyCollection<object?> items, Func<object?, object?> key, bool isReversed)
    {
        a.Runtime.Budget.Make(items.Count * 16L);
        var order = Comparer<object?>.Create(Truth.Compare);
        return isReversed ? items.OrderByDescending(key, order) : items.OrderBy(key, order);
    }

    private static ListValue DictionarySort(Arguments a)
    {
        if (a.Values[0] is not DictionaryValue dictionary)
            throw new TemplateException("'dictsort' needs a dictionary.");
        var by = a.Text(2, "by", "key") == "value" ? 1 : 0;
        return new(Sorted(a, Methods.Items(a.Runtime, dictionary), pair => Key(((TupleValue)pair!)[by], null, a.Flag(1, "case_sensitive")), a.Flag(3, "reverse")));
    }

    /// <summary>By an attribute, or through a filter with its arguments.</summary>
    private static ListValue Map(Arguments a)
    {
        if (a.Named.TryGetValue("attribute", out var attribute))
            return new(Items(a).Select(item => Get(item, attribute) is Undefined && a.Named.TryGetValue("default", out var otherwise) ? otherwise : Get(item, attribute)));
        var filter = Filters.Find(a.Text(1, "filter"));
        return new(Items(a).Select(item => Once(a, () => filter(new(a.Runtime, [item, .. a.Values.Skip(2)], a.Named)))));
    }

    private static ListValue Select(Arguments a, bool isAttribute, bool wanted)
    {
        var first = isAttribute ? 2 : 1;
        var test = a.Values.Count > first ? Tests.Find(a.Text(first, "test")) : inner => Truth.Of(inner.Values[0]);
        return new(Items(a).Where(item => Once(a, () => test(new(a.Runtime, [isAttribute ? Get(item, a[1, "attribute"]) : item, .. a.Values.Skip(first + 1)])) == wanted)));
    }

    private static T Once<T>(Arguments a, Func<T> step)
    {
        a.Runtime.Budget.Step();
        return step();
    }
}
