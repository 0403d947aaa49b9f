using Mesh.Contracts.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>Carries out the table's orders for one kind of place, such as the mesh's workers or joined machines. An order goes to <see cref="Replica.Host"/>.</summary>
/// <remarks>
/// All but <see cref="FollowAsync"/> and a digest end in bounded time.
/// They throw <see cref="ExpertUnreachableException"/> when nobody answered.
/// </remarks>
public interface IReplicaHost
{
    /// <summary>The replicas of the machine or the fleet's worker with this name have news. Null: <see cref="Workers"/> has changed.</summary>
    event Action<string?>? Changed;

    /// <summary>The workers that the table may choose from. One without <see cref="WorkerProfile.Hardware"/> takes no replicas now.</summary>
    IReadOnlyList<WorkerProfile> Workers { get; }

    /// <summary>The mesh is halted: connections end and nothing is loaded, which is no fault of the replicas.</summary>
    bool IsSuspended { get; }

    bool Runs(ModelSource source);

    /// <summary>It has the rows with a <see cref="Replica.FleetWorker"/>, whatever their source.</summary>
    bool RunsFleets => false;

    /// <returns>Its newest status. One of <see cref="ExpertState.Unreachable"/> ends its connection, while a call that fails need not.</returns>
    Task<ExpertStatus> WantAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken);

    /// <summary>Completes when the status may differ from <see cref="Replica.Report"/>. See <see cref="StatusPoll"/> for hosts that do not push.</summary>
    Task FollowAsync(Replica replica, CancellationToken cancellationToken);

    /// <summary>Connects to the place that <see cref="Replica.Report"/> names. While <see cref="IsSuspended"/>, it waits.</summary>
    Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken);

    /// <returns>The hash of what was fetched. Empty: it has none.</returns>
    /// <exception cref="InvalidDataException">The tokenizer cannot be used.</exception>
    Task<string> FetchAsync(Replica replica, ModelPart part, CancellationToken cancellationToken);

    /// <summary>A call or the connection has failed: finds out whether the host is still there. It does not throw for one that is gone.</summary>
    Task CheckAsync(Replica replica, CancellationToken cancellationToken) => Task.CompletedTask;
}

public enum ModelPart
{
    /// <summary>The router keeps that of a loaded replica, so that the replica can join an answer at any moment.</summary>
    Tokenizer,

    /// <summary>See <see cref="ModelCard.Digest"/>.</summary>
    Digest,
}
