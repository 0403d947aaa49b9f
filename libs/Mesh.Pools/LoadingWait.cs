using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>Lets requests wait for a model that is being loaded.</summary>
/// <param name="queue">As many may wait here as may run and wait there.</param>
internal sealed class LoadingWait(IExpertDirectory experts, IHaltSwitch halt, GenerationQueue queue, TimeSpan timeout, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private int _waiting;

    /// <param name="expert">Null for the mixture.</param>
    /// <returns>False: the refusal stands. Else the model is asked for again: it is ready, or the new refusal says what is wrong now.</returns>
    public async Task<bool> WaitAsync(ExpertId? expert, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        try
        {
            if (Interlocked.Increment(ref _waiting) > queue.Limits.MaxConcurrent + queue.Limits.MaxQueued)
                return false;
            while (!IsReady(expert) && experts.IsLoading(expert) && MayWait())
                await Task.Delay(PollInterval, time, cancellationToken);
            return halt.MaySpeak;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }

        bool MayWait() => halt.MaySpeak && !queue.Shutdown.Begun.IsCancellationRequested && time.GetElapsedTime(began) < timeout;
    }

    private bool IsReady(ExpertId? expert) =>
        (expert is not null || !experts.IsStarting) && experts.List().Any(e => e.State == ExpertState.Ready && (expert is null || e.Id == expert));
}
