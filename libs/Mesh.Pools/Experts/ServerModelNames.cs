using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Experts;

/// <summary>Which names the models of other servers have in this mesh. They never take the name of another model. Immutable.</summary>
internal sealed class ServerModelNames
{
    private readonly HashSet<string> _taken = [];
    private readonly ILookup<ExpertId?, ExpertId> _byServer;

    public ServerModelNames(IReadOnlyList<ExpertSpec> wanted, IReadOnlyList<EnsembleSpec> ensembles)
    {
        _byServer = wanted.Where(spec => spec.ListedBy is not null).ToLookup(spec => spec.ListedBy, spec => spec.Id);
        if (wanted.Any(spec => spec.Source.IsOnServer))
            _taken = [.. wanted.SelectMany(NamesOf).Concat(ensembles.SelectMany(one => one.Aliases.Append(one.Name))).Append(ModelLookup.Mixture).Select(ServerNames.KeyOf)];

        static IEnumerable<string> NamesOf(ExpertSpec spec) => [spec.Id.Value, spec.GivenName ?? PulledNames.NameOf(spec) ?? spec.Id.Value, .. spec.Aliases];
    }

    /// <summary>Whether it is a server's model to which people have given no name.</summary>
    public static bool IsUnnamed(ExpertSpec spec) => spec.Source.IsOnServer && (spec.ListedBy is not null || spec.Id == ServerAddress.OrNull(spec.ModelPath)?.Id);

    /// <summary>Null unless it is a server with exactly one model. That model also has the server's names and examples.</summary>
    public ExpertId? OnlyModelOf(ExpertId? server) => _byServer[server].Count() == 1 ? _byServer[server].First() : null;

    /// <summary>Which server comes first depends on which answered, so the examples of any trusted one count. Null for a model that is on no server.</summary>
    public ExampleQuestions? ExamplesOf(ExpertId expert, ReplicaSnapshot now, IReadOnlyDictionary<ExpertId, ExampleQuestions> given)
    {
        if (now.Find(new(expert)) is not { IsOnServer: true })
            return null;
        foreach (var id in now.Groups.ReplicasOf(expert))
        {
            if (now.Find(new(id)) is not { } row || (row.IsUntrusted && id != expert))
                continue;
            if (given.TryGetValue(id, out var examples) || (row.Spec.ListedBy is { } server && OnlyModelOf(server) == id && given.TryGetValue(server, out examples)))
                return examples;
        }
        return null;
    }

    /// <summary>What its server calls it. Null: that name means something else here, or people have given it another.</summary>
    public string? NameOf(ExpertSpec spec, ReplicaGroups groups) =>
        IsUnnamed(spec) && spec.Source.ServerModel is { } name && groups.OfServerName(name) == spec.Id && !_taken.Contains(ServerNames.KeyOf(name))
            ? ServerNames.Shown(name)
            : null;
}
