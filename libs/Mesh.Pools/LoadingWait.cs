using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>Lets one request wait for a model that is being loaded, or for the memory to load it.</summary>
internal sealed class LoadingWait(ExpertDirectory experts, IHaltSwitch halt, WaitingRoom room, Requester requester, TimeSpan timeout, TimeProvider time)
{
    public Requester Requester => requester;

    public long Now => time.GetTimestamp();

    /// <param name="isPending">Is asked again after each change of the table of replicas.</param>
    /// <param name="expert">Null for an ensemble.</param>
    /// <param name="queue">As many may wait here as may run and wait there.</param>
    /// <param name="began">The timestamp from which the timeout counts.</param>
    /// <returns>False: the time is up, too many wait, or the router is stopping.</returns>
    /// <exception cref="ApiException">Unavailable: the mesh is halted.</exception>
    public ValueTask<bool> WhileAsync(Func<bool> isPending, ExpertId? expert, GenerationQueue queue, long began, CancellationToken cancellationToken) =>
        isPending() ? WaitAsync(() => NextChange(isPending), expert, queue, Left(began), cancellationToken) : new(true);

    /// <summary>As <see cref="WhileAsync"/>, for <paramref name="limit"/> from now at most.</summary>
    public ValueTask<bool> AtMostAsync(TimeSpan limit, Func<bool> isPending, ExpertId expert, GenerationQueue queue, long began, CancellationToken cancellationToken) =>
        WaitAsync(() => NextChange(isPending), expert, queue, limit < Left(began) ? limit : Left(began), cancellationToken);

    /// <summary>As <see cref="WhileAsync"/>, until the memory is granted.</summary>
    /// <param name="isBest">The wait also ends when this is false.</param>
    public ValueTask<bool> ForAsync(
        Hold hold, Func<bool> isBest, ExpertId? expert, GenerationQueue queue, long began, CancellationToken cancellationToken)
    {
        var granted = hold.WaitAsync();
        return WaitAsync(() => !granted.IsCompleted && NextChange(isBest) is { } change ? Task.WhenAny(granted, change) : null,
            expert, queue, Left(began), cancellationToken);
    }

    private TimeSpan Left(long began) => timeout - time.GetElapsedTime(began);

    private Task? NextChange(Func<bool> isPending) => experts.Now.Replaced is var change && isPending() ? change : null;

    /// <param name="nextChange">Null: the wait is over.</param>
    private async ValueTask<bool> WaitAsync(Func<Task?> nextChange, ExpertId? expert, GenerationQueue queue, TimeSpan left, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, time);
        var halted = halt.Halted;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, halted, queue.Shutdown.Begun, cancellationToken);
        using var place = room.TryEnter(expert ?? default, requester, queue.Limits.MaxConcurrent + queue.Limits.MaxQueued);
        if (place is null)
            return false;
        var displaced = place.WaitAsync();
        try
        {
            while (nextChange() is { } change)
                if (await Task.WhenAny(displaced, change).WaitAsync(stop.Token) == displaced)
                    return false;
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return halted.IsCancellationRequested ? throw ApiErrors.Halted() : false;
        }
    }
}
