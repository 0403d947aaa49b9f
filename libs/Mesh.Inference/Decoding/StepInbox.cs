using System.Collections.Concurrent;

namespace Mesh.Inference.Decoding;

/// <summary>Steps and messages on their way to the decode thread. None is lost: what comes after the end is refused by whoever brings it.</summary>
internal sealed class StepInbox
{
    private readonly ConcurrentQueue<StepWork> _queue = new();
    private volatile bool _closed;

    /// <summary>Set whenever there is something to look at.</summary>
    public AutoResetEvent Signal { get; } = new(false);

    public void Enqueue(StepWork work)
    {
        _queue.Enqueue(work);
        Interlocked.MemoryBarrier(); // What is queued is visible before the flag is read, so that one side or the other sees it.
        if (_closed)
            Refuse();
        else
            Signal.Set();
    }

    public bool TryTake([System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out StepWork work) => _queue.TryDequeue(out work);

    public void Close()
    {
        _closed = true;
        Interlocked.MemoryBarrier();
        Refuse();
    }

    private void Refuse()
    {
        while (_queue.TryDequeue(out var work))
            if (work.Request is not null)
                work.Complete(Contracts.Steps.StepStatus.Refused);
            else if (work.Deletion is { } deletion)
                deletion.Done.SetResult();
            else
                work.Reading?.Refuse();
    }
}
