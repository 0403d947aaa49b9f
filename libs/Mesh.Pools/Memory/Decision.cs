using Mesh.Contracts.Experts;

namespace Mesh.Pools.Memory;

/// <summary>Whether a replica shall take memory.</summary>
public enum WantedState
{
    Unloaded,

    /// <summary>Memory is set aside for the replica: it is loaded, or shall be.</summary>
    Loaded,

    /// <summary>The replica shall be unloaded. Its memory counts until its host says that it is free.</summary>
    Unloading,
}

/// <summary>Why a replica is not loaded, although it is wanted or its expert is.</summary>
public enum Obstacle { None, NoWorker, NoMemory }

/// <summary>What the accounts want of one replica at one moment. The table's loop writes it into the row.</summary>
/// <param name="IsClosed">It is loaded, but a new request would have to wait until it has left and come back.</param>
public readonly record struct Decision(ReplicaId Replica, WantedState Wanted, Obstacle Obstacle, bool IsClosed);
