using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Pools.Experts;

namespace Mesh.Features.Audits;

/// <summary>Says whether two replicas have the same model, and the same build of llama.cpp.</summary>
public sealed class ModelHashes(IRunners runners, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2), MachineTimeout = TimeSpan.FromSeconds(2);

    /// <summary>By their digests, which leave the build out.</summary>
    /// <exception cref="NoEqualModelException">One of them does not say what it has.</exception>
    /// <exception cref="ExpertUnreachableException">One of them did not answer.</exception>
    public async Task<bool> AreEqualAsync(Hosted one, Hosted other, CancellationToken cancellationToken) =>
        await DigestAsync(one, cancellationToken) is { } digest && digest == await DigestAsync(other, cancellationToken);

    /// <summary>For two with equal models. False also where one does not say, which must not end an audit.</summary>
    public async Task<bool> HaveOneBuildAsync(Hosted one, Hosted other, CancellationToken cancellationToken)
    {
        try
        {
            return await IdentityAsync(one, cancellationToken) == await IdentityAsync(other, cancellationToken);
        }
        catch (Exception fault) when (fault is NoEqualModelException or ExpertUnreachableException)
        {
            return false;
        }
    }

    /// <inheritdoc cref="IRunner.IdentifyAsync"/>
    public Task<string> IdentityAsync(Hosted replica, CancellationToken cancellationToken) =>
        AskAsync(replica, runners.Of(new ReplicaId(replica.Name)).IdentifyAsync, cancellationToken);

    private async Task<string?> DigestAsync(Hosted replica, CancellationToken cancellationToken) =>
        replica.IsJoined ? replica.Card?.Digest : await AskAsync(replica, runners.Of(new ReplicaId(replica.Name)).DigestAsync, cancellationToken);

    /// <summary>A machine gets little time. It may be gone for good or keep silent, and all other audits wait behind this one.</summary>
    private async Task<string> AskAsync(Hosted replica, Func<ReplicaId, CancellationToken, Task<string>> ask, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(replica.IsJoined ? MachineTimeout : Timeout, time, cancellationToken);
        try
        {
            return await ask(new(replica.Name), deadline.Token);
        }
        catch (Exception) when (deadline.HasPassed)
        {
            throw new NoEqualModelException("no-identity", replica.IsJoined
                ? $"The machine of '{replica.Name}' has not reported its model files and build. It is disconnected or still reading the files."
                : $"Failed to identify the model files and build of '{replica.Name}' within {Timeout.TotalSeconds} s.");
        }
    }
}
