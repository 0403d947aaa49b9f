using Mesh.Contracts.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>Carries out the table's orders for one kind of place, such as the mesh's workers or joined machines. An order goes to <see cref="Replica.Host"/>.</summary>
/// <remarks>Every call ends in bounded time, and throws <see cref="ExpertUnreachableException"/> when nobody answered or the host failed.</remarks>
public interface IReplicaHost
{
    /// <summary>The replicas of the machine with this name have news. Null: <see cref="Workers"/> has changed.</summary>
    event Action<string?>? Changed;

    /// <summary>The workers that the table may choose from. One without <see cref="WorkerProfile.Hardware"/> takes no replicas now.</summary>
    IReadOnlyList<WorkerProfile> Workers { get; }

    /// <summary>The mesh is halted: connections end and nothing is loaded, which is no fault of the replicas.</summary>
    bool IsSuspended { get; }

    bool Runs(ModelSource source);

    /// <inheritdoc cref="ExpertActorContract.Inspect"/>
    Task<ExpertStatus> InspectAsync(Replica replica, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Configure"/>
    Task<ExpertStatus> LoadAsync(Replica replica, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Unload"/>
    Task<ExpertStatus> UnloadAsync(Replica replica, CancellationToken cancellationToken);

    /// <summary>Asks how the replica is. A report of <see cref="ExpertState.Unreachable"/> ends its connection, while a call that fails need not.</summary>
    Task<ExpertStatus> DescribeAsync(Replica replica, CancellationToken cancellationToken);

    /// <summary>A call or the connection has failed: finds out whether the host is still there. It does not throw for one that is gone.</summary>
    Task CheckAsync(Replica replica, CancellationToken cancellationToken);

    /// <summary>Brings the tokenizer of a loaded replica to the router, so that the replica can join an answer at any moment.</summary>
    /// <exception cref="InvalidDataException">The tokenizer cannot be used.</exception>
    Task FetchTokenizerAsync(Replica replica, CancellationToken cancellationToken);

    /// <summary>Connects to the place that <see cref="Replica.Report"/> names. While <see cref="IsSuspended"/>, it waits.</summary>
    Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Digest"/>
    Task<string> DigestAsync(Replica replica, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Leave"/>
    Task LeaveAsync(Replica replica, CancellationToken cancellationToken);

    /// <summary>As <see cref="RetireAsync"/>, for a replica that the router cannot use. A machine's owner is told the reason.</summary>
    Task RejectAsync(Replica replica, string reason, CancellationToken cancellationToken);

    /// <summary>Has the host unload and forget the replica.</summary>
    Task RetireAsync(Replica replica, CancellationToken cancellationToken);
}
