using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>Finds the expert that a client means by <c>model</c>.</summary>
public static class ModelLookup
{
    /// <summary>By its id, or by the name that the catalogue gives it. Upper and lower case count only between two such names.</summary>
    public static ExpertStatus? Named(this IExpertDirectory experts, string model)
    {
        var all = experts.List();
        return all.FirstOrDefault(e => e.Id.Value == model) ?? Given(StringComparison.Ordinal) ?? Given(StringComparison.OrdinalIgnoreCase);

        ExpertStatus? Given(StringComparison comparison) => all.FirstOrDefault(e => experts.NameOf(e.Id) is var name && name != e.Id.Value && name.Equals(model, comparison));
    }
}
