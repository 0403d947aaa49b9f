namespace Governance.Workflows.Witnessing;

/// <summary>The machines that have to be told something, a few at a time: thousands may connect at once. Safe for concurrent use.</summary>
internal sealed class MachineDelivery(TimeProvider time)
{
    public const int MostAtOnce = 16;
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Queue<string> _queue = [];
    private readonly HashSet<string> _waiting = [];
    private readonly Dictionary<string, (TimeSpan Pause, TimeSpan Due)> _failed = [];
    private readonly PriorityQueue<string, TimeSpan> _retries = new();
    private int _running;

    /// <summary>Completes when all that was sent so far has been tried.</summary>
    public Task Sending { get; private set; } = Task.CompletedTask;

    /// <summary>A machine that is waiting for its turn already is told only once.</summary>
    /// <param name="tell">Returns whether it worked, and does not throw.</param>
    public void Send(IEnumerable<string> machines, Func<string, Task<bool>> tell)
    {
        lock (_gate)
            foreach (var machine in machines.Where(_waiting.Add))
            {
                _queue.Enqueue(machine);
                if (_running == MostAtOnce)
                    continue;
                _running++;
                Sending = Task.WhenAll(Sending, Task.Run(() => RunAsync(tell)));
            }
    }

    /// <summary>Those to try again now: at once after the first failure, then after pauses that double. A machine may refuse for ever.</summary>
    public string[] TakeFailed()
    {
        var (now, failed) = (time.GetElapsedTime(0), new List<string>());
        lock (_gate)
            while (_retries.TryPeek(out var machine, out var due) && due <= now)
            {
                _retries.Dequeue();
                if (_failed.TryGetValue(machine, out var last) && last.Due == due)
                    failed.Add(machine);
            }
        return [.. failed];
    }

    private async Task RunAsync(Func<string, Task<bool>> tell)
    {
        while (Next() is { } machine)
            Record(machine, await tell(machine));
    }

    private void Record(string machine, bool isTold)
    {
        lock (_gate)
        {
            var hasFailedBefore = _failed.Remove(machine, out var last);
            if (isTold)
                return;
            var pause = TimeSpan.FromSeconds(hasFailedBefore ? Math.Clamp(2 * last.Pause.TotalSeconds, 1, MaxPause.TotalSeconds) : 0);
            var due = time.GetElapsedTime(0) + pause;
            _failed[machine] = (pause, due);
            _retries.Enqueue(machine, due);
        }
    }

    private string? Next()
    {
        lock (_gate)
        {
            if (_queue.TryDequeue(out var machine))
                _waiting.Remove(machine);
            else
                _running--;
            return machine;
        }
    }
}
