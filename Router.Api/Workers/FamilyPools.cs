using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools;

namespace Router.Api.Workers;

/// <summary>A pool for each family, made when it is first asked for. It lives as long as its family does.</summary>
internal sealed class FamilyPools : IPoolSource, IDisposable
{
    private readonly IExpertFamilies _families;
    private readonly ConditionalWeakTable<IExpertFamily, ModelPool> _pools = [];
    private readonly Func<IExpertFamily, ModelPool> _create;
    private readonly CancellationTokenSource _stop = new();
    private volatile Listed? _listed;

    public FamilyPools(IExpertFamilies families, Func<IExpertFamily, ModelPool> create)
    {
        (_families, _create) = (families, create);
        families.Changed += Preload;
    }

    public event Action? Changed
    {
        add => _families.Changed += value;
        remove => _families.Changed -= value;
    }

    public IReadOnlyList<ModelPool> All => _families.All is var families && _listed is { } listed && listed.Families == families
        ? listed.Pools
        : (_listed = new(families, [.. families.Select(PoolOf)])).Pools;

    public ModelPool? Of(ExpertId expert) => _families.Of(expert) is { } family ? PoolOf(family) : null;

    public void Dispose()
    {
        _families.Changed -= Preload;
        _stop.Cancel();
        foreach (var (_, pool) in _pools)
            pool.Dispose();
    }

    private ModelPool PoolOf(IExpertFamily family) => _pools.GetOrAdd(family, _create);

    /// <summary>A large vocabulary takes a second to load. That happens while a worker reads the weights, and not after it, in the first request.</summary>
    private void Preload()
    {
        if (_families.All[0] is { Leader: { } leader } family && TokenizerSource.IsProven(leader))
            _ = Task.Run(async () =>
            {
                try
                {
                    await PoolOf(family).Tokenizers.PrepareAsync(null, _stop.Token);
                }
                catch (ApiException)
                {
                    // The first request meets it again, and is told.
                }
            }, _stop.Token);
    }

    private sealed record Listed(IReadOnlyList<IExpertFamily> Families, IReadOnlyList<ModelPool> Pools);
}
