using Mesh.Contracts.Steps;

namespace Mesh.Runner.Steps;

// How sessions and the stream end.
public sealed partial class StepStream
{
    /// <summary>To be called under the lock.</summary>
    private void TellIdle()
    {
        if (_ending && _running.Count == 0 && _finishing == 0)
            _idle.TrySetResult();
    }

    private void Release(SessionId session)
    {
        CancellationTokenSource? running = null;
        bool wasOpen;
        int accepted;
        lock (_gate)
        {
            if (!(wasOpen = _sessions.Remove(session, out accepted)))
                accepted = int.MaxValue;
            DropParked(session);
            if (_running.TryGetValue(session, out var slot))
            {
                (slot.Accepted, slot.Released, slot.Next) = (slot.Released ? slot.Accepted : accepted, true, null);
                running = slot.TakeCancellation();
            }
        }
        Tally?.OnEnded(this, session, accepted);
        // A worker that stops waits for the head too.
        if (_heads?.End(session, wasOpen ? _member.OnReleased : null) != true && wasOpen)
            _member.OnReleased();
        if (running is null)
            _expert.Release(session, accepted);
        else
            running.Cancel();
    }

    /// <summary>Waits for the running steps, ends them first when nobody will read the answers, and lets go of every session.</summary>
    private async Task EndAsync(bool cancel, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _ending = true;
            TellIdle();
        }
        await using (cancellationToken.UnsafeRegister(static stream => ((StepStream)stream!).CancelAll(), this))
        {
            if (cancel)
                CancelAll();
            await _idle.Task;
        }
        foreach (var (session, accepted) in _sessions)
        {
            Tally?.OnEnded(this, session, accepted);
            _expert.Release(session, accepted);
        }
    }

    private void CancelAll()
    {
        CancellationTokenSource[] running;
        lock (_gate)
        {
            foreach (var slot in _running.Values)
                slot.Next = null;
            running = [.. _running.Values.Select(slot => slot.TakeCancellation())];
        }
        foreach (var step in running)
            step.Cancel();
    }
}
