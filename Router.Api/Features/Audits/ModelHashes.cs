using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;

namespace Router.Api.Features.Audits;

/// <summary>Says whether two replicas have the same model, and the same build of llama.cpp.</summary>
internal sealed class ModelHashes(IExpertActors actors, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2), Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>By their digests, which leave the build out. A machine or worker of an earlier release has none, so there the builds must be equal too.</summary>
    /// <exception cref="NoEqualModelException">One of them does not say what it has.</exception>
    /// <exception cref="ExpertUnreachableException">One of them did not answer.</exception>
    public async Task<bool> AreEqualAsync(Hosted one, Hosted other, CancellationToken cancellationToken) =>
        await DigestAsync(one, cancellationToken) is { } digest && await DigestAsync(other, cancellationToken) is { } others
            ? digest == others
            : await IdentityAsync(one, cancellationToken) == await IdentityAsync(other, cancellationToken);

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

    /// <inheritdoc cref="ExpertActorContract.Identify"/>
    public Task<string> IdentityAsync(Hosted replica, CancellationToken cancellationToken) => AskAsync(replica, actors.IdentifyAsync, cancellationToken);

    private async Task<string?> DigestAsync(Hosted replica, CancellationToken cancellationToken)
    {
        try
        {
            return replica.IsJoined ? replica.Card?.Digest : await AskAsync(replica, actors.DigestAsync, cancellationToken);
        }
        catch (ExpertUnreachableException)
        {
            return null;
        }
    }

    /// <summary>A machine is asked once. It may be gone for good or keep silent, and all other audits wait behind this one.</summary>
    private async Task<string> AskAsync(Hosted replica, Func<ReplicaId, CancellationToken, Task<string>> ask, CancellationToken cancellationToken)
    {
        for (var since = time.GetTimestamp(); time.GetElapsedTime(since) < Patience; await Task.Delay(Pause, time, cancellationToken))
            if (await ask(new(replica.Name), cancellationToken) is { Length: > 0 } hash)
                return hash;
            else if (replica.IsJoined)
                throw new NoEqualModelException("no-identity",
                    $"The machine of '{replica.Name}' has not reported its model files and build. It is disconnected or still reading the files.");
        throw new NoEqualModelException("no-identity", $"Failed to identify the model files and build of '{replica.Name}' within {Patience.TotalSeconds} s.");
    }
}
