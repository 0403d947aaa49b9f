using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Mesh.Bench.Distance;

/// <summary>
/// Waits that are exact on average, and use no core. Task.Delay is off by milliseconds, so a thread of its own wakes them.
/// What a wait ends late is taken off the next one. One wait at a time.
/// </summary>
internal sealed partial class Pacer
{
    private static readonly PriorityQueue<TaskCompletionSource, TimeSpan> Waits = new();
    private static long _errorTicks, _count;
    private TimeSpan _late;

    static Pacer() => new Thread(Wake) { IsBackground = true, Name = "pacer" }.Start();

    public static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>By how much the waits of this process were too long. It grows when the processor is overloaded.</summary>
    public static TimeSpan MeanError => new(Interlocked.Read(ref _errorTicks) / Math.Max(1, Interlocked.Read(ref _count)));

    /// <param name="from">As <see cref="Now"/> told it.</param>
    public async Task WaitAsync(TimeSpan from, TimeSpan span, CancellationToken cancellationToken = default)
    {
        if (span == TimeSpan.Zero)
            return;
        // A long stall must not make the next wait vanish.
        var due = from + span - (_late < span / 4 ? _late : span / 4);
        if (due > Now)
            await Until(due).WaitAsync(cancellationToken);
        _late = Now - due;
        Interlocked.Add(ref _errorTicks, (due + _late - from - span).Ticks);
        Interlocked.Increment(ref _count);
    }

    private static Task Until(TimeSpan due)
    {
        var wait = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (Waits)
        {
            Waits.Enqueue(wait, due);
            if (Waits.Peek() == wait)
                Monitor.Pulse(Waits);
        }
        return wait.Task;
    }

    private static void Wake()
    {
        while (true)
        {
            TimeSpan left;
            lock (Waits)
            {
                left = Waits.TryPeek(out _, out var due) ? due - Now : TimeSpan.FromHours(1);
                if (left <= TimeSpan.Zero)
                    Waits.Dequeue().SetResult();
                else if (left.TotalMilliseconds >= 1)
                    Monitor.Wait(Waits, left);
            }
            // A monitor counts whole milliseconds. Windows has no shorter sleep, so the loop spins there.
            if (left.TotalMilliseconds is > 0 and < 1 && !OperatingSystem.IsWindows())
                _ = Sleep((uint)left.TotalMicroseconds);
        }
    }

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);
}
