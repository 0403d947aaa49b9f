using System.Collections.Immutable;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Queueing;

/// <summary>A pool's slots, whose number follows its ready replicas. They are given out oldest request first, and never taken back. Safe for concurrent use.</summary>
/// <param name="replicas">Null: the limits are fixed.</param>
internal sealed class Slots(QueueLimits limits, IExpertPool? replicas) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _line = new();
    private readonly CancellationTokenSource _stop = new();
    private volatile Known _known = new(default, limits);
    private volatile int _running, _waiting;
    private bool _isWatching;

    /// <summary>As of now. They are worked out once for each list of replicas.</summary>
    public QueueLimits Limits
    {
        get
        {
            if (replicas is null)
                return limits;
            var (known, peers) = (_known, replicas.Peers);
            return known.Peers == peers ? known.Limits : (_known = new(peers, limits.For(PeerIndex.Of(peers)))).Limits;
        }
    }

    /// <summary>More than the limit for a while after that has shrunk.</summary>
    public int Running => _running;

    public int Waiting => _waiting;

    /// <param name="count">It gets fewer if there are fewer in all.</param>
    /// <param name="mayExceedQueue">It waits even if the queue is full.</param>
    /// <returns>How many it got, which are for <see cref="Release"/>. 0: the queue is full.</returns>
    public async ValueTask<int> TakeAsync(int count, bool mayExceedQueue, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> node;
        lock (_gate)
        {
            var now = Limits;
            if (_line.Count == 0 && TryTake(count, now) is > 0 and var taken)
                return taken;
            if (!mayExceedQueue && _waiting + count > now.MaxQueued)
                return 0;
            node = _line.AddLast(new Waiter(count));
            _waiting += count;
            if (replicas is not null && !_isWatching)
                (_isWatching, _) = (true, Task.Run(() => WatchAsync(replicas), CancellationToken.None));
        }
        using var registration = cancellationToken.UnsafeRegister((_, cancelled) => GiveUp(node, cancelled), null);
        return await node.Value.Task;
    }

    public void Release(int count)
    {
        lock (_gate)
        {
            _running -= count;
            Admit();
        }
    }

    public void Dispose() => _stop.Cancel();

    private int TryTake(int count, QueueLimits now)
    {
        count = Math.Min(count, now.MaxConcurrent);
        if (count > now.MaxConcurrent - _running)
            return 0;
        _running += count;
        return count;
    }

    private void Admit()
    {
        while (_line.First is { Value: var next } && TryTake(next.Count, Limits) is > 0 and var taken)
        {
            _line.RemoveFirst();
            _waiting -= next.Count;
            next.SetResult(taken);
        }
    }

    private void GiveUp(LinkedListNode<Waiter> node, CancellationToken cancelled)
    {
        lock (_gate)
        {
            if (node.List is null)
                return;
            _line.Remove(node);
            _waiting -= node.Value.Count;
            node.Value.SetCanceled(cancelled);
            Admit();
        }
    }

    /// <summary>Lets waiting requests start when replicas come. It ends with the first change that finds nobody waiting.</summary>
    private async Task WatchAsync(IExpertPool pool)
    {
        while (!_stop.IsCancellationRequested)
        {
            var seen = pool.Peers;
            lock (_gate)
            {
                Admit();
                _isWatching = _line.Count > 0;
                if (!_isWatching)
                    return;
            }
            await pool.WaitForChangeAsync(seen, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed record Known(ImmutableArray<ExpertPeer> Peers, QueueLimits Limits);

    private sealed class Waiter(int count) : TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Count => count;
    }
}
