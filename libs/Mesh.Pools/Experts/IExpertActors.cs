using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>The experts' actors, wherever they are. Every call ends within <c>Mesh:CallTimeout</c>.</summary>
/// <remarks>All methods throw <see cref="ExpertUnreachableException"/> when nobody answered or the actor failed.</remarks>
public interface IExpertActors
{
    Task<ExpertStatus> ConfigureAsync(ExpertSpec spec, CancellationToken cancellationToken);

    Task<ExpertStatus> DescribeAsync(ExpertId expert, CancellationToken cancellationToken);

    Task<StreamAdmission> AdmitAsync(ExpertId expert, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Step"/>
    Task<byte[]> StepAsync(ExpertId expert, byte[] batch, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Release"/>
    Task ReleaseAsync(ExpertId expert, byte[] sessions, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Embed"/>
    Task<byte[]> EmbedAsync(ExpertId expert, byte[] texts, CancellationToken cancellationToken);

    /// <inheritdoc cref="ExpertActorContract.Identify"/>
    Task<string> IdentifyAsync(ExpertId expert, CancellationToken cancellationToken) => throw new ExpertUnreachableException(expert, "It does not say what it computes with.");

    /// <inheritdoc cref="ExpertActorContract.Reject"/>
    Task RejectAsync(ExpertId expert, string reason, CancellationToken cancellationToken) => RetireAsync(expert, cancellationToken);

    Task RetireAsync(ExpertId expert, CancellationToken cancellationToken);
}
