using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Router.Api.Workers;

/// <summary>Experts that share their ordinary tokens. Each family gets a pool.</summary>
public interface IExpertFamily : IExpertPool
{
    /// <inheritdoc cref="Mesh.Pools.ModelPool.Family"/>
    string Key { get; }

    /// <summary>The expert whose tokenizer and template the family has in common, with its card: the first that writes. Null until a header is read.</summary>
    ExpertStatus? Leader { get; }
}

/// <summary>The families of the mesh, which come and go with their experts.</summary>
public interface IExpertFamilies
{
    /// <summary>A family has come or gone, has other experts or another leader, or has become the default one.</summary>
    event Action? Changed;

    /// <summary>At least one; the first is the default one.</summary>
    IReadOnlyList<IExpertFamily> All { get; }

    /// <summary>Null until the expert's header is read.</summary>
    IExpertFamily? Of(ExpertId expert);
}
