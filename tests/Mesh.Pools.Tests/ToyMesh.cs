using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Simulation.Experts;

namespace Mesh.Pools.Tests;

/// <summary>Toy experts that are all loaded, with real tokenizers, token loops and queues. Call <see cref="ApplyAsync"/> first, and after a change of its lists.</summary>
internal sealed class ToyMesh : SimulatedRouter
{
    private const long Budget = 1L << 40;

    private readonly OrderedDictionary<ExpertId, (string Template, ToyExpert Toy)> _toys;
    private bool _isStarted;

    /// <param name="families">Of each pool its chat template, and the names of its experts. The one named "encoder" only embeds, and "NAME-sees-ID" has a projector.</param>
    public ToyMesh(params (string Template, string[] Experts)[] families) : this(64, families)
    {
    }

    public ToyMesh(int contextLength, params (string Template, string[] Experts)[] families) : this(new OrderedDictionary<ExpertId, (string, ToyExpert)>(
        from family in families
        from expert in family.Experts.Index()
        let toy = new ToyExpert(ExpertId.Parse(expert.Item), new(TokenizerOf(family.Template).VocabularySize, expert.Index + 1), contextLength, entries: 64)
        select KeyValuePair.Create(toy.Expert, (family.Template, toy))))
    {
    }

    private ToyMesh(OrderedDictionary<ExpertId, (string Template, ToyExpert Toy)> toys) : base(TimeProvider.System, spec => toys[spec.Id].Toy.Card with
    {
        ModelPath = spec.ModelPath,
        Family = toys[spec.Id].Template,
        TokenizerFile = "",
        EmbeddingsOnly = spec.Id.Value == "encoder",
        Projector = spec.Id.Value.Split('-') is [_, "sees", var projector] ? new(projector, "toy", Budget / 3 * (projector == "large" ? 2 : 0)) : null,
    })
    {
        (_toys, Hosts.ChannelOf) = (toys, name => toys[name].Toy);
        Hosts.Add(SimulatedHosts.Worker("worker", Budget));
        foreach (var name in toys.Keys)
            Hosts.Add(SimulatedHosts.Worker(name.Value, Budget), isMachine: true);
    }

    public IReadOnlyList<EnsembleSpec> Ensembles { get; set; } = [];

    public Dictionary<string, string[]> Aliases { get; } = [];

    public Dictionary<string, string[]> Examples { get; } = [];

    /// <summary>These run on untrusted machines, and the others on a worker.</summary>
    public HashSet<string> Untrusted { get; } = [];

    public async Task ApplyAsync()
    {
        var names = _toys.Keys.ToLookup(name => Untrusted.Contains(name.Value));
        var catalogue = CatalogueOf(names[false].Select(id => new ExpertSpec { Id = id, ModelPath = $"/{id}", Aliases = Aliases.GetValueOrDefault(id.Value, []) }), Ensembles);
        await (_isStarted ? Experts.SetCatalogueAsync(catalogue, default) : StartAsync(catalogue));
        _isStarted = true;
        await Experts.GovernAsync(new([], [])
        {
            Joined = [.. names[true].Select(id => new JoinedExpert(new() { Id = id, ModelPath = ModelSource.OnMachine(id.Value).ModelPath }, IsOwn: false))],
            Examples = [.. Examples.Select(given => new GivenExamples(ExpertId.Parse(given.Key), given.Value))],
        }, default);
        await UntilAsync(() => Table.Now.All.All(row => row.Card is not null));
        foreach (var name in _toys.Keys)
            Residency.Preload(name, evicts: false);
        await UntilAsync(() => Table.Now.All.All(row => row.State == ReplicaState.Ready));
    }

    public Task RefuseAsync(string name)
    {
        Hosts.Refuse(ExpertId.Parse(name));
        return UntilAsync(() => Row(name).State == ReplicaState.Refused);
    }
}
