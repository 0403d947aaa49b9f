using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Pools.Memory;
using Mesh.Pools.Metering;

namespace Mesh.Pools;

/// <summary>Tells a request's meter which replicas its claim has waited for, and why.</summary>
/// <param name="loadsBefore"><see cref="Residency.Loads"/> when the request asked for its lease.</param>
internal sealed class LoadWatch(IRequestMeter meter, ModelClaim claim, ReplicaLookup replicas, Residency residency, long loadsBefore)
{
    public IRequestMeter Meter => meter;

    /// <inheritdoc cref="ModelClaim.LoadAsync"/>
    public async ValueTask LoadAsync(int longest, long tokens, CancellationToken cancellationToken)
    {
        var isLoaded = false;
        try
        {
            using (meter.Measure(RequestPhase.Load))
                await claim.LoadAsync(longest, tokens, cancellationToken);
            isLoaded = true;
        }
        finally
        {
            Report(isLoaded);
        }
    }

    /// <param name="isLoaded">The request goes on, so it has not waited for a member that is still missing.</param>
    public void Report(bool isLoaded)
    {
        foreach (var member in claim.Members)
        {
            var replica = replicas.Best(member.Id) ?? member;
            var (isReady, (number, cause)) = (replica.State == ExpertState.Ready, residency.LoadOf(replica.Id));
            if (claim.HasWaitedForWorker)
                meter.OnNeeded(replica.Id, new(LoadReason.NoWorker));
            else if (isReady || !isLoaded)
                meter.OnNeeded(replica.Id, !isReady || member.State != ExpertState.Ready || number > loadsBefore ? cause : null);
        }
    }
}
