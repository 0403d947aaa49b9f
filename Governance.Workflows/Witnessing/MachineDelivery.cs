namespace Governance.Workflows.Witnessing;

/// <summary>The machines that have to be told something, a few at a time: thousands may connect at once. Safe for concurrent use.</summary>
internal sealed class MachineDelivery
{
    public const int MostAtOnce = 16;

    private readonly Lock _gate = new();
    private readonly Queue<string> _queue = [];
    private readonly HashSet<string> _waiting = [], _failed = [];
    private int _running;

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
                _ = Task.Run(() => RunAsync(tell));
            }
    }

    /// <summary>Those for which it did not work since the last call.</summary>
    public string[] TakeFailed()
    {
        lock (_gate)
        {
            string[] failed = [.. _failed];
            _failed.Clear();
            return failed;
        }
    }

    private async Task RunAsync(Func<string, Task<bool>> tell)
    {
        while (Next() is { } machine)
            if (!await tell(machine))
                lock (_gate)
                    _failed.Add(machine);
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
