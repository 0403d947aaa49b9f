using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;

namespace Router.Api.Workers;

/// <summary>
/// Why an expert is one of this mesh: by the catalogue, by hand at run time, by people's governance, each over the one before. A machine that joined adds its own and replaces nobody's.
/// </summary>
internal sealed record ExpertLayers
{
    /// <summary>Null until it is read.</summary>
    public Catalogue? Catalogue { get; init; }
    public StoredExperts Stored { get; init; } = new();
    public IReadOnlyList<ExpertSpec> Admitted { get; init; } = [];
    public IReadOnlyList<ExpertId> Removed { get; init; } = [];
    public IReadOnlyList<JoinedExpert> Joined { get; init; } = [];

    /// <summary>All that shall be there, in order; whoever replaces another takes its place.</summary>
    public List<ExpertSpec> Wanted
    {
        get
        {
            var wanted = new List<ExpertSpec>(Catalogue?.Experts ?? []);
            wanted.RemoveAll(spec => Stored.Removed.Contains(spec.Id));
            Put(wanted, Stored.Specs);
            Put(wanted, Admitted);
            wanted.AddRange(Joined.Select(j => j.Spec).Where(spec => wanted.All(w => w.Id != spec.Id)).ToArray());
            wanted.RemoveAll(spec => Removed.Contains(spec.Id));
            return wanted;
        }
    }

    private static void Put(List<ExpertSpec> wanted, IReadOnlyList<ExpertSpec> specs)
    {
        foreach (var spec in specs)
            if (wanted.FindIndex(w => w.Id == spec.Id) is >= 0 and var index)
                wanted[index] = spec;
            else
                wanted.Add(spec);
    }
}
