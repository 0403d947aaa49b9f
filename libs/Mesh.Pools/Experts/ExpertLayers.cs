using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Pools.Experts;

/// <summary>
/// Why an expert is one of this mesh: by the catalogue, by hand at run time, by people's governance, each over the one before. A machine that joined adds its own and replaces nobody's.
/// </summary>
internal sealed record ExpertLayers
{
    /// <summary>Null until it is read.</summary>
    public Catalogue? Catalogue { get; init; }
    public StoredExperts Stored { get; init; } = new();
    public GovernedExperts Governed { get; init; } = new([], []);

    public ServerLists Servers { get; init; } = ServerLists.None;

    /// <summary>See <see cref="ExpertDirectory.SetOnTrialAsync"/>. They replace nobody.</summary>
    public IReadOnlyList<ExpertSpec> OnTrial { get; init; } = [];

    /// <summary>Each has a replica of every expert that runs on workers.</summary>
    public IReadOnlyList<FleetWorker> FleetWorkers { get; init; } = [];

    /// <summary>All that shall be there, in order; whoever replaces another takes its place. Further replicas follow their expert.</summary>
    public List<ExpertSpec> Wanted
    {
        get
        {
            var (own, wanted, removed) = (Own, new List<ExpertSpec>(), Governed.Removed.ToHashSet());
            HashSet<string>? names = null;
            foreach (var spec in own.Values)
            {
                wanted.Add(spec);
                // Only the first replica may be split: two chains would compete for the same machines.
                for (var i = 1; i < spec.Replicas && spec.Source.Kind != SourceKind.Server; i++)
                    wanted.Add(Further(spec, FreeName(spec.Id, names ??= Names(own.Keys))));
                if (spec.Source.RunsOnWorker)
                    wanted.AddRange(FleetWorkers.Select(worker => Further(spec, worker.ReplicaOf(spec.Id))).Where(one => !own.ContainsKey(one.Id)));
            }
            var ids = wanted.Select(spec => spec.Id).ToHashSet();
            wanted.AddRange(Governed.Joined.Select(j => j.Spec).Where(spec => !removed.Contains(spec.Id) && ids.Add(spec.Id)));
            removed.UnionWith(Stored.Removed);
            return [.. wanted, .. Servers.ModelsOf(wanted.ExceptBy(Governed.Withheld, spec => spec.Id), ids).Where(spec => !removed.Contains(spec.Id))];
        }
    }

    /// <summary>The experts of the workers, each with the number of replicas that holds.</summary>
    public OrderedDictionary<ExpertId, ExpertSpec> Own
    {
        get
        {
            var (own, deleted, removed) = (new OrderedDictionary<ExpertId, ExpertSpec>(), Stored.Removed.ToHashSet(), Governed.Removed.ToHashSet());
            foreach (var spec in (Catalogue?.Experts ?? []).Where(spec => !deleted.Contains(spec.Id)).Concat(Stored.Specs).Concat(Governed.Admitted))
                if (!removed.Contains(spec.Id))
                    own[spec.Id] = spec with { Replicas = Math.Clamp(ReplicasOf(spec), 1, ExpertSpec.MaxReplicas) };
            foreach (var model in Named)
                if (own.GetValueOrDefault(model.Expert) is { Source.RunsOnWorker: true } parent && !removed.Contains(model.Answerer))
                    own.TryAdd(model.Answerer, VariantOf(parent, model));
            foreach (var spec in OnTrial)
                own.TryAdd(spec.Id, spec with { Replicas = 1, Tuning = null });
            return own;
        }
    }

    public IEnumerable<NamedModel> Named => Governed.Named.UnionBy(Stored.Named ?? [], model => model.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The bundled models that nobody has removed or replaced. See <see cref="BundledModels.In"/>.</summary>
    public IEnumerable<ExpertId> Bundled => BundledModels.In(Catalogue).Intersect(Own.Values).Select(spec => spec.Id);

    /// <summary>The examples that the mesh's own people gave: with a specification, by hand later, or by vote, each over the one before.</summary>
    /// <param name="before">A list that has not changed stays the same object.</param>
    public Dictionary<ExpertId, ExampleQuestions> Examples(IReadOnlyDictionary<ExpertId, ExampleQuestions> before)
    {
        var examples = new Dictionary<ExpertId, ExampleQuestions>();
        var given = Own.Values.Where(spec => spec.Examples is not null).Select(spec => new GivenExamples(spec.Id, spec.Examples!))
            .Concat((Stored.Examples ?? []).Where(set => !HasVotedExamples(set.Id))).Concat(Governed.Examples);
        foreach (var (id, questions) in given)
            if (ExampleQuestions.OrNull(questions) is { } valid)
                examples[id] = before.GetValueOrDefault(id) is { } old && old.Equals(valid) ? old : valid;
        return examples;
    }

    /// <summary>A vote has admitted the expert or given it examples, so examples that are set by hand have no effect.</summary>
    public bool HasVotedExamples(ExpertId id) => Governed.Admitted.Any(spec => spec.Id == id) || Governed.Examples.Any(voted => voted.Id == id);

    private static ExpertSpec Further(ExpertSpec spec, ExpertId name) =>
        spec with { Id = name, ReplicaOf = spec.Id, Replicas = 1, Stages = 1, GivenName = null, Aliases = [] };

    private ExpertSpec VariantOf(ExpertSpec parent, NamedModel model) => Further(parent, model.Answerer) with
    {
        ReplicaOf = null,
        Replicas = Governed.Replicas.GetValueOrDefault(model.Answerer, 1),
        Adapters = [.. parent.Adapters, .. model.Adapters ?? []],
        ChatTemplate = model.Template is { } template ? NamedTags.Translate(template).Jinja : parent.ChatTemplate,
        Examples = null,
    };

    private int ReplicasOf(ExpertSpec spec) => Governed.Models.ReplicasOf(spec.Id) ?? Governed.Replicas.GetValueOrDefault(spec.Id, spec.Replicas);

    /// <summary><c>code.2</c>, or the next number that is free, which it takes. A long name is cut to make room for the number.</summary>
    private static ExpertId FreeName(ExpertId expert, HashSet<string> taken)
    {
        const int MaxLength = 64;
        for (var number = 2; ; number++)
        {
            var suffix = FormattableString.Invariant($".{number}");
            var name = expert.Value[..Math.Min(expert.Value.Length, MaxLength - suffix.Length)].TrimEnd('.') + suffix;
            if (taken.Add(name))
                return ExpertId.Parse(name);
        }
    }

    /// <summary>All that mean something else. A name that was removed by a vote may not answer.</summary>
    private HashSet<string> Names(IEnumerable<ExpertId> own) => new(
        own.Concat(Governed.Removed).Select(id => id.Value)
            .Concat((Catalogue?.Experts ?? []).SelectMany(spec => spec.Aliases.Append(spec.GivenName ?? spec.Id.Value)))
            .Concat((Catalogue?.Ensembles ?? []).SelectMany(ensemble => ensemble.Aliases.Append(ensemble.Name))),
        StringComparer.OrdinalIgnoreCase);
}
