using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Experts;

/// <summary>Knows how far audits have proven each replica.</summary>
public interface IReplicaStandings
{
    /// <summary>It follows the replica's audits until another one is asked for under the same name.</summary>
    ExpertStanding StandingOf(ReplicaId replica, bool isOwn);
}
