using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Builtins;

/// <summary>Functions that every template can call; the last two are those that transformers adds.</summary>
internal static class Functions
{
    public static readonly IReadOnlyList<Function> All =
    [
        new("range", Range),
        new("namespace", a => Fill(new NamespaceValue(), a)),
        new("dict", a => Fill(new NamespaceValue(), a).Fields),
        new("raise_exception", a => throw new ConversationRefusedException(a.Runtime.Text(a[0, "message"]))),
        new("strftime_now", a => Formats.Time(a.Runtime.Now, a.Text(0, "format"))),
    ];

    private static NamespaceValue Fill(NamespaceValue space, Arguments a)
    {
        foreach (var (name, value) in a.Values.OfType<DictionaryValue>().SelectMany(fields => fields))
            space.Fields[name] = value;
        foreach (var (name, value) in a.Named)
            space.Fields[name] = value;
        return space;
    }

    private static ListValue Range(Arguments a)
    {
        var (from, to, step) = a.Values.Count < 2 ? (0L, a.Integer(0, "stop"), 1L) : (a.Integer(0, "start"), a.Integer(1, "stop"), a.Integer(2, "step", 1));
        if (step == 0)
            throw new TemplateException("The step of 'range' is 0.");
        var count = Math.Max(0, Math.Ceiling(((double)to - from) / step));
        a.Runtime.Budget.Make(count > int.MaxValue ? long.MaxValue / 2 : (long)count);
        return new(Enumerable.Range(0, (int)count).Select(i => (object?)(from + i * step)));
    }
}
