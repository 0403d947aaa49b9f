namespace Expert.Worker.Actors;

/// <summary>Keeps turns short: what a turn does not finish goes on without it, and the same call fetches it. For one turn at a time.</summary>
internal sealed class PendingWork(TimeSpan turn, TimeProvider time)
{
    private const int MaxPending = 20;

    /// <summary>From the end of the work, which may itself take longer than this.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, (Task Result, Task<long> EndedAt)> _pending = [];

    /// <returns>Null while it is not done.</returns>
    /// <exception cref="InvalidOperationException">Too much is pending.</exception>
    public async Task<T?> RunAsync<T>(string key, Func<Task<T>> start) where T : class
    {
        foreach (var (other, (_, endedAt)) in _pending)
            if (other != key && endedAt.IsCompleted && time.GetElapsedTime(await endedAt) > Kept)
                _pending.Remove(other);
        if (!_pending.TryGetValue(key, out var work))
            _pending[key] = work = _pending.Count < MaxPending
                ? Watch(start())
                : throw new InvalidOperationException("Too many texts are waiting to be embedded.");
        await work.Result.WaitAsync(turn, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.Result.IsCompleted && _pending.Remove(key) ? await (Task<T>)work.Result : null;
    }

    /// <summary>The replica may have other files from now on.</summary>
    public void Clear() => _pending.Clear();

    private (Task, Task<long>) Watch(Task work) => (work, work.ContinueWith(
        _ => time.GetTimestamp(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default));
}
