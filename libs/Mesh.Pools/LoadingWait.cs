using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>Lets requests wait for a model that is being loaded, or for the memory to load it.</summary>
internal sealed class LoadingWait(IHaltSwitch halt, TimeSpan timeout, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    // Counted for each model, so that the clients of one cannot shut out those of another.
    private readonly ConcurrentDictionary<ExpertId, int> _waiting = new();

    public long Now => time.GetTimestamp();

    /// <param name="expert">Null for an ensemble.</param>
    /// <param name="queue">As many may wait here as may run and wait there.</param>
    /// <param name="began">The timestamp from which the timeout counts.</param>
    /// <returns>False: the time is up, too many wait, or the router is stopping.</returns>
    /// <exception cref="ApiException">Unavailable: the mesh is halted.</exception>
    public async ValueTask<bool> WhileAsync(Func<bool> isPending, ExpertId? expert, GenerationQueue queue, long began, CancellationToken cancellationToken)
    {
        if (!isPending())
            return true;
        try
        {
            var place = _waiting.AddOrUpdate(expert ?? default, 1, (_, count) => count + 1);
            if (place > queue.Limits.MaxConcurrent + queue.Limits.MaxQueued)
                return false;
            do
            {
                if (!halt.MaySpeak)
                    throw ApiErrors.Halted();
                if (queue.Shutdown.Begun.IsCancellationRequested || time.GetElapsedTime(began) >= timeout)
                    return false;
                // Hundreds that poll at the full rate would slow the load down.
                await Task.Delay(PollInterval * (1 + place / queue.Limits.MaxConcurrent), time, cancellationToken);
            }
            while (isPending());
            return true;
        }
        finally
        {
            _waiting.AddOrUpdate(expert ?? default, 0, (_, count) => count - 1);
        }
    }
}
