using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Experts;

/// <summary>Finds the runner of a replica.</summary>
public interface IRunners
{
    /// <summary>Where the table has it now.</summary>
    /// <exception cref="ExpertUnreachableException">It is not in the table.</exception>
    IRunner Of(ReplicaId replica);

    /// <summary>Where the row says. It need not be in the table.</summary>
    IRunner Of(Replica row);
}
