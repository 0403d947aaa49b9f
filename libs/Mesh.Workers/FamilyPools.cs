using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Pools.Replicas;
using Mesh.Pools.Table;

namespace Mesh.Workers;

/// <summary>A pool for each family, made when it is first asked for. It lives as long as its family does.</summary>
public sealed class FamilyPools(ReplicaTable table, Func<ExpertFamily, ModelPool> create) : IPoolSource, IDisposable
{
    private readonly ConditionalWeakTable<ExpertFamily, ModelPool> _pools = [];
    private volatile Listed? _listed;

    public IReadOnlyList<ModelPool> All => table.Now.Families.All is var families && _listed is { } listed && listed.Families == families
        ? listed.Pools
        : (_listed = new(families, [.. families.Select(PoolOf)])).Pools;

    public ModelPool? Of(ExpertId expert) => table.Now.Families.Of(expert) is { } family ? PoolOf(family) : null;

    public void Dispose()
    {
        foreach (var (_, pool) in _pools)
            pool.Dispose();
    }

    private ModelPool PoolOf(ExpertFamily family) => _pools.GetOrAdd(family, create);

    private sealed record Listed(IReadOnlyList<ExpertFamily> Families, IReadOnlyList<ModelPool> Pools);
}
