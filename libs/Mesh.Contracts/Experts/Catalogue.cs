namespace Mesh.Contracts.Experts;

/// <summary>The models that <c>Mesh:Models</c> names. All their names and aliases differ.</summary>
public sealed record Catalogue(IReadOnlyList<ExpertSpec> Experts, IReadOnlyList<EnsembleSpec> Ensembles)
{
    public static Catalogue Empty { get; } = new([], []);

    /// <summary>By expert's id, a text that changes with its files. Only a catalogue from the workers has them.</summary>
    public IReadOnlyDictionary<string, string>? Stamps { get; init; }
}

/// <summary>Experts of one family that answer together under a name.</summary>
/// <param name="Experts">At least one. The entry named <c>mesh</c> has none: it only gives the default ensemble its aliases.</param>
public sealed record EnsembleSpec(string Name, IReadOnlyList<ExpertId> Experts)
{
    public IReadOnlyList<string> Aliases { get; init; } = [];

    public string? Description { get; init; }
}
