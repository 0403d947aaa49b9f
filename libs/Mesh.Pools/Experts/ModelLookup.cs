using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>What a model's name means: one expert, or an ensemble of the catalogue. With neither it is the default ensemble.</summary>
/// <param name="Tag">Which of the expert's tags the name means.</param>
public readonly record struct ModelTarget(ExpertStatus? Expert, EnsembleSpec? Ensemble, ModelTag? Tag = null);

/// <summary>Finds what a client means by <c>model</c>.</summary>
public static class ModelLookup
{
    /// <summary>The name of the default ensemble.</summary>
    public const string Mixture = "mesh";

    /// <summary>Ollama's clients add this tag to a name that has none, and its users leave it out.</summary>
    private const string Latest = NamedModel.Latest;

    /// <summary>Ollama's default namespace, which its lists leave out.</summary>
    private const string Library = "library/";

    /// <summary>
    /// By an id, a name or an alias of the catalogue, a name on the hub, or its file's name.
    /// Upper and lower case count only between two such names. Null: no model has that name.
    /// </summary>
    public static ModelTarget? Named(this ExpertDirectory experts, string model)
    {
        var found = experts.NamedOrServer(model);
        return found?.Expert?.Id is not { } id || !experts.IsServer(id) ? found : experts.TargetOf(experts.OnlyModelOf(id) ?? experts.Now.Groups.OfServerName(model));
    }

    /// <summary>As <see cref="Named"/>, but a server's name means the server, and not its only model.</summary>
    public static ModelTarget? NamedOrServer(this ExpertDirectory experts, string model) =>
        experts.Listed(model) ?? experts.TargetOf(experts.Now.Groups.OfServerName(model))
        ?? (experts.WithFile(model) is [var only] ? experts.TargetOf(only) : null)
        ?? experts.TargetOf(experts.WithOwnName(model));

    /// <summary>See <see cref="ModelCard.OwnName"/>. The machine that joined first has the name.</summary>
    private static ExpertId? WithOwnName(this ExpertDirectory experts, string model) => experts.Now.All.FirstOrDefault(row =>
        experts.Now.OwnNameOf(row) is { } name
        && (model.Equals(name, StringComparison.OrdinalIgnoreCase) || model.Equals(name + Latest, StringComparison.OrdinalIgnoreCase)))
        is { } found ? experts.ExpertOf(found.Id.Name) : null;

    /// <inheritdoc cref="FileNames.Find"/>
    internal static IReadOnlyList<ExpertId> WithFile(this ExpertDirectory experts, string model) =>
        FileNames.Find(NamedModel.Plain(model), experts.Now);

    private static ModelTarget? TargetOf(this ExpertDirectory experts, ExpertId? id) => id is { } name && experts.Find(name) is { } expert ? new(expert, null) : null;

    private static ModelTarget? Listed(this ExpertDirectory experts, string model)
    {
        if (model == Mixture)
            return new(null, null);
        if (ById(model) is { } exact)
            return exact;
        if (experts.FindNamed(model) is { } created)
            return experts.Find(created.Expert) is { } answerer ? new(answerer, null, created.Tag) : null;
        var all = experts.Now.Own.Where(row => row.Spec.ListedBy is null).Select(row => row.Status).ToList();
        return FindTagged(model)
            ?? (model.IndexOf(Library, StringComparison.Ordinal) is >= 0 and var at && (at == 0 || model[at - 1] == '/') ? FindTagged(model[(at + Library.Length)..]) : null);

        ModelTarget? ById(string name) => ExpertId.TryParse(name, out var id) && experts.Find(id) is { HostsOnlyStages: false } expert ? Tagged(expert, name) : null;

        ModelTarget Tagged(ExpertStatus expert, string name) => new(expert, null, TagOf(experts.TagsOf(expert.Id), name));

        ModelTarget? FindTagged(string name) => Find(name) ?? Find(name.EndsWith(Latest, StringComparison.OrdinalIgnoreCase) ? name[..^Latest.Length] : name + Latest);

        ModelTarget? Find(string name) => name == Mixture ? new(null, null)
            : ById(name) ?? Given(name, StringComparer.Ordinal) ?? Given(name, StringComparer.OrdinalIgnoreCase)
            ?? (all.FirstOrDefault(e => PulledNames.Means(name, experts.SpecOf(e.Id))) is { } pulled ? new ModelTarget(pulled, null) : null);

        ModelTarget? Given(string name, StringComparer comparer) =>
            all.FirstOrDefault(e => experts.AliasesOf(e.Id).Append(experts.NameOf(e.Id)).Any(given => given != e.Id.Value && comparer.Equals(given, name))) is { } expert
                ? Tagged(expert, name)
                : experts.Ensembles.FirstOrDefault(e => e.Aliases.Append(e.Name).Any(given => given != Mixture && comparer.Equals(given, name))) is { } ensemble
                    ? new(null, ensemble.Name == Mixture ? null : ensemble)
                    : null;
    }

    /// <summary>An expert's id is made of the name of its first tag, and means that one.</summary>
    public static ModelTag? TagOf(IReadOnlyList<ModelTag> tags, string name) =>
        tags.FirstOrDefault(tag => tag.Names.Contains(name)) ?? tags.FirstOrDefault(tag => tag.Names.Contains(name, StringComparer.OrdinalIgnoreCase))
        ?? tags.FirstOrDefault(tag => !tag.IsCreated);
}
