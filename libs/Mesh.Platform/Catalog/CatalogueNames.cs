using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>An expert as it is listed, before its names are made unique.</summary>
/// <param name="Place">Null: no catalogue file lists it.</param>
/// <param name="Weights">See <see cref="StoredModel.Weights"/>; null: it is not from another program's folder.</param>
internal sealed record ListedExpert(ExpertSpec Spec, CataloguePlace? Place = null, string? Weights = null);

/// <summary>An ensemble as its catalogue file lists it, with the names of its experts as they are written there.</summary>
internal sealed record ListedEnsemble(EnsembleSpec Spec, IReadOnlyList<string> Members, CataloguePlace Place);

/// <summary>
/// Gives every name of a list of models one meaning. Aliases and ensembles of a catalogue file are refused where they collide.
/// Aliases that another program's folder brings are left out instead, because the user did not write them.
/// </summary>
internal sealed class CatalogueNames
{
    public const string DefaultEnsemble = "mesh";

    private readonly Dictionary<string, string> _owners = new(StringComparer.OrdinalIgnoreCase) { [DefaultEnsemble] = "the name of the default ensemble" };
    private readonly List<string> _faults = [];
    private readonly IReadOnlyList<ListedExpert> _listed;
    private readonly ExpertSpec[] _experts;

    private CatalogueNames(IReadOnlyList<ListedExpert> listed) => (_listed, _experts) = (listed, Unique([.. listed.Select(e => TagTemplates.Choose(e.Spec))]));

    /// <summary>The names of a server's models are not known until it answers.</summary>
    private bool HasServers => Array.Exists(_experts, spec => ServerAddress.Is(spec.ModelPath));

    /// <exception cref="CatalogException">Names collide, or an ensemble names an expert that is not listed: all faults, one a line.</exception>
    public static Catalogue Resolve(IReadOnlyList<ListedExpert> experts, IReadOnlyList<ListedEnsemble> ensembles) => new CatalogueNames(experts).With(ensembles);

    private Catalogue With(IReadOnlyList<ListedEnsemble> ensembles)
    {
        foreach (var spec in _experts)
            foreach (var name in NamesOf(spec))
                _owners.TryAdd(name, $"the name of the expert '{NameOf(spec)}'");
        foreach (var (spec, listed) in _experts.Zip(_listed))
            if (listed.Place is { } place)
                ClaimAliases(spec.Aliases, place, NameOf(spec));
        foreach (var (spec, _, place) in ensembles)
        {
            if (spec.Name != DefaultEnsemble)
                Claim(spec.Name, place.Field("name"), "the name of an ensemble");
            ClaimAliases(spec.Aliases, place, spec.Name);
        }
        for (var i = 0; i < _experts.Length; i++)
            if (_listed[i].Place is null)
                _experts[i] = _experts[i] with { Aliases = [.. _experts[i].Aliases.Where(alias => _owners.TryAdd(alias, ""))] };

        // Several files may each give the default ensemble aliases.
        EnsembleSpec[] resolved = [.. ensembles.Select(e => e.Spec.Consensus is null ? e.Spec with { Experts = MembersOf(e) } : ConsensusOf(e, ensembles))
            .GroupBy(e => e.Name)
            .Select(same => same.First() with { Aliases = [.. same.SelectMany(e => e.Aliases)], Race = same.Max(e => e.Race) })];
        return _faults.Count == 0 ? new(_experts, resolved) : throw new CatalogException(string.Join(Environment.NewLine, _faults));
    }

    private void ClaimAliases(IReadOnlyList<string> aliases, CataloguePlace place, string of)
    {
        foreach (var (i, alias) in aliases.Index())
            Claim(alias, place.Field($"aliases[{i}]"), $"an alias of '{of}'");
    }

    private void Claim(string name, CataloguePlace place, string owner)
    {
        if (!_owners.TryAdd(name, owner))
            _faults.Add(place.Wrong($"is '{name}', which is already {_owners[name]}. Choose another name; upper and lower case count as the same."));
    }

    private List<ExpertId> MembersOf(ListedEnsemble ensemble)
    {
        var members = new List<ExpertId>();
        foreach (var (i, name) in ensemble.Members.Index())
        {
            var place = ensemble.Place.Field($"experts[{i}]");
            if (Find(name, place.File) is not { } member)
            {
                if (ensemble.Spec.Consensus is null || !HasServers)
                    _faults.Add(Unknown(name, place));
                else if (ensemble.Members.Take(i).Contains(name, StringComparer.OrdinalIgnoreCase))
                    _faults.Add(place.Wrong($"is '{name}', but the ensemble already has that model. List each model once."));
            }
            else if (members.Contains(member.Id))
                _faults.Add(place.Wrong($"is '{name}', but the ensemble already has the expert '{NameOf(member)}'. List each expert once."));
            else
                members.Add(member.Id);
        }
        return members;
    }

    private EnsembleSpec ConsensusOf(ListedEnsemble ensemble, IReadOnlyList<ListedEnsemble> all)
    {
        var ((members, escalate), place) = (ensemble.Spec.Consensus!, ensemble.Place.Field("escalate"));
        _ = MembersOf(ensemble);
        if (all.Any(other => other.Spec.Consensus is not null && other.Spec.Aliases.Append(other.Spec.Name).Contains(escalate, StringComparer.OrdinalIgnoreCase)))
            _faults.Add(place.Wrong($"is '{escalate}', which is a consensus itself. Name one larger model."));
        else if (escalate is not null && !_owners.ContainsKey(escalate) && FindByFile(escalate) is null && !HasServers)
            _faults.Add(Unknown(escalate, place));
        return ensemble.Spec with { Consensus = new([.. members.Select(member => member with { Model = Served(member.Model) })], escalate is null ? null : Served(escalate)) };

        // An alias stays, because it may mean a tag with a system prompt of its own.
        string Served(string name) => Find(name, place.File) is not { } spec ? name
            : NamesOf(spec).Concat(spec.Aliases).OrderBy(own => own != name).FirstOrDefault(own => own.Equals(name, StringComparison.OrdinalIgnoreCase)) ?? spec.Id.Value;
    }

    private string Unknown(string name, CataloguePlace place)
    {
        const int Shown = 10;
        return place.Wrong($"is '{name}', but there is no such expert. "
            + $"The experts are {string.Join(", ", _experts.Take(Shown).Select(NameOf))}{(_experts.Length > Shown ? ", ..." : ".")}");
    }

    private ExpertSpec? Find(string name, string file) =>
        Find(name, file, StringComparer.Ordinal) ?? Find(name, file, StringComparer.OrdinalIgnoreCase) ?? FindByFile(name);

    /// <summary>By the name that lists show. A server's model may have the same, and keeps it.</summary>
    private ExpertSpec? FindByFile(string name) => HasServers || _owners.ContainsKey(name) ? null : Array.Find(_experts, spec =>
        spec.Id == ModelCatalog.FromFile(spec.ModelPath).Id && FileStem.Readable(FileStem.Of(spec.ModelPath)) == FileStem.Readable(FileStem.OfName(name)));

    /// <summary>A file means its own entry, also where that was renamed because an earlier one has the same name.</summary>
    private ExpertSpec? Find(string name, string file, StringComparer comparer) =>
        _experts.Where((_, i) => _listed[i].Place?.File == file && comparer.Equals(NameOf(_listed[i].Spec), name)).FirstOrDefault()
        ?? Array.Find(_experts, spec => NamesOf(spec).Concat(spec.Aliases).Contains(name, comparer));

    private static string NameOf(ExpertSpec spec) => spec.GivenName ?? spec.Id.Value;

    private static string[] NamesOf(ExpertSpec spec) => [spec.Id.Value, NameOf(spec)];

    /// <summary>An id that was made of a given name yields to the others, so it never takes the name of another expert.</summary>
    private static ExpertSpec[] Unique(ExpertSpec[] specs)
    {
        var (taken, names) = (new HashSet<ExpertId>(), new HashSet<string?>());
        foreach (var (i, spec) in specs.Index().OrderBy(s => s.Item.GivenName is not null).ToArray())
        {
            var id = spec.Id;
            for (var n = 2; !taken.Add(id); n++)
                id = ExpertId.FromText($"{spec.Id.Value[..Math.Min(spec.Id.Value.Length, 60)]}-{n}");
            specs[i] = spec with { Id = id, GivenName = names.Add(spec.GivenName) ? spec.GivenName : null };
        }
        return specs;
    }
}
