using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>Knows how far audits have proven each replica.</summary>
public interface IReplicaStandings
{
    /// <summary>It follows the replica's audits until another one is asked for under the same name.</summary>
    ExpertStanding StandingOf(ReplicaId replica, bool isOwn);

    /// <summary>A joined machine is about to answer with these files. What it has proven with others does not count for them.</summary>
    /// <param name="digest">Null: it tells none.</param>
    void OnDeclared(ReplicaId replica, string? digest);
}
