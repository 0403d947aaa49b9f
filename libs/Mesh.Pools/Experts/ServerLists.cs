using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Experts;

/// <summary>The names of the models that each server has listed. Immutable.</summary>
internal sealed class ServerLists
{
    /// <summary>Each model is a row and a pool, and an untrusted machine can invent any number of them.</summary>
    private const int MaxUntrustedModels = 16;

    private readonly Dictionary<ExpertSpec, string[]> _models;

    private ServerLists(Dictionary<ExpertSpec, string[]> models) => _models = models;

    public static ServerLists None { get; } = new([]);

    public bool Has(ExpertSpec server) => _models.ContainsKey(server);

    /// <summary>The lists that the rows report; the same object if none has changed. New models come last, because the first may be the default one.</summary>
    public ServerLists After(ReplicaSnapshot now)
    {
        var next = new Dictionary<ExpertSpec, string[]>();
        foreach (var row in now.All)
            if (row.Observed.Server?.Models.Select(model => model.Name) is { } names)
                next[row.Spec] = [.. _models.GetValueOrDefault(row.Spec, []).Intersect(names).Union(names).Take(row.IsUntrusted ? MaxUntrustedModels : int.MaxValue)];
        return next.Count == _models.Count && next.All(list => _models.GetValueOrDefault(list.Key)?.SequenceEqual(list.Value) == true) ? this : new(next);
    }

    /// <summary>A replica for each model of those that are servers.</summary>
    /// <param name="taken">The ids in use. The new ones are added.</param>
    public IEnumerable<ExpertSpec> ModelsOf(IEnumerable<ExpertSpec> specs, HashSet<ExpertId> taken)
    {
        foreach (var server in _models.Count == 0 ? [] : specs)
            foreach (var model in _models.GetValueOrDefault(server, []))
                if (ServerNames.IdOf(server.Id, model, taken.Contains(ServerNames.IdOf(server.Id, model))) is var id && taken.Add(id))
                    yield return new() { Id = id, ModelPath = server.Source.WithModel(model).ModelPath, ListedBy = server.Id, Description = server.Description };
    }
}
