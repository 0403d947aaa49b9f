using Mesh.Templates.Refusals;

namespace Mesh.Templates.Values;

/// <summary><c>loop</c> inside of a loop.</summary>
/// <param name="Again">Runs the loop over other elements.</param>
internal sealed record LoopValue(IReadOnlyList<object?> Items, int Index, int Depth, Func<object?, bool> IsChanged, Func<Arguments, object?> Again)
{
    public object? Field(string? name) => name switch
    {
        "index" => (long)Index + 1,
        "index0" => (long)Index,
        "revindex" => (long)Items.Count - Index,
        "revindex0" => (long)Items.Count - Index - 1,
        "first" => Index == 0,
        "last" => Index == Items.Count - 1,
        "length" => (long)Items.Count,
        "depth" => (long)Depth,
        "depth0" => (long)Depth - 1,
        "previtem" => Index > 0 ? Items[Index - 1] : new Undefined("There is no element before the first."),
        "nextitem" => Index < Items.Count - 1 ? Items[Index + 1] : new Undefined("There is no element after the last."),
        "cycle" => new Function("cycle", arguments =>
            arguments.Values.Count > 0 ? arguments.Values[Index % arguments.Values.Count] : throw new TemplateException("'cycle' needs values.")),
        "changed" => new Function("changed", arguments => IsChanged(new TupleValue(arguments.Values))),
        _ => null,
    };
}
