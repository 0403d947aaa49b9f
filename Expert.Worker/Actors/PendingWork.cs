namespace Expert.Worker.Actors;

/// <summary>Keeps turns short: what a turn does not finish goes on without it, and the same call fetches it. For one turn at a time.</summary>
internal sealed class PendingWork(TimeSpan turn, TimeProvider time)
{
    private const int MaxPending = 20;
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, (Task Result, long StartedAt)> _pending = [];

    /// <returns>Null while it is not done.</returns>
    /// <exception cref="InvalidOperationException">Too much is pending.</exception>
    public async Task<T?> RunAsync<T>(string key, Func<Task<T>> start) where T : class
    {
        foreach (var (other, (result, startedAt)) in _pending)
            if (other != key && result.IsCompleted && time.GetElapsedTime(startedAt) > Kept)
                _pending.Remove(other);
        if (!_pending.TryGetValue(key, out var work))
            _pending[key] = work = _pending.Count < MaxPending
                ? (start(), time.GetTimestamp())
                : throw new InvalidOperationException("Too many texts are waiting to be embedded.");
        await work.Result.WaitAsync(turn, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.Result.IsCompleted && _pending.Remove(key) ? await (Task<T>)work.Result : null;
    }

    /// <summary>The replica may have other files from now on.</summary>
    public void Clear() => _pending.Clear();
}
