using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>The replicas' actors, wherever they are. Every call ends within <c>Mesh:CallTimeout</c>.</summary>
/// <remarks>All methods throw <see cref="ExpertUnreachableException"/> when nobody answered or the actor failed.</remarks>
public interface IExpertActors
{
    /// <summary>Has the expert loaded there. Every status has the replica's name as its id.</summary>
    Task<ExpertStatus> ConfigureAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Inspect"/>
    Task<ExpertStatus> InspectAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken) => ConfigureAsync(replica, spec, cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Unload"/>
    Task<ExpertStatus> UnloadAsync(ReplicaId replica, CancellationToken cancellationToken) => DescribeAsync(replica, cancellationToken);

    Task<ExpertStatus> DescribeAsync(ReplicaId replica, CancellationToken cancellationToken);

    Task<StreamAdmission> AdmitAsync(ReplicaId replica, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Step"/>
    Task<byte[]> StepAsync(ReplicaId replica, byte[] batch, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Release"/>
    Task ReleaseAsync(ReplicaId replica, byte[] sessions, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Embed"/>
    Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Identify"/>
    Task<string> IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        throw new ExpertUnreachableException(replica.Name, "It does not report its model files and build.");

    /// <inheritdoc cref="ExpertActorContract.Digest"/>
    Task<string> DigestAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        throw new ExpertUnreachableException(replica.Name, "It does not report the hash of its files.");

    /// <inheritdoc cref="ExpertActorContract.Tokenizer"/>
    Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken) =>
        throw new ExpertUnreachableException(replica.Name, "It does not send its tokenizer.");

    /// <inheritdoc cref="ExpertActorContract.Reject"/>
    Task RejectAsync(ReplicaId replica, string reason, CancellationToken cancellationToken) => RetireAsync(replica, cancellationToken);

    Task RetireAsync(ReplicaId replica, CancellationToken cancellationToken);
}
