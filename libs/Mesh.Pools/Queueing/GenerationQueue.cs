using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Queueing;

/// <summary>Lets <see cref="QueueLimits.MaxConcurrent"/> completions run and <see cref="QueueLimits.MaxQueued"/> wait. Callers take fair turns.</summary>
/// <param name="replicas">Those that the limits grow with.</param>
public sealed class GenerationQueue(QueueLimits limits, BackgroundPace background, Shutdown shutdown, IHaltSwitch halt, TimeProvider time, IExpertPool? replicas = null)
    : IDisposable
{
    private readonly Slots _slots = new(limits, limits.ConcurrentGrows ? replicas : null, time);
    private double _meanSeconds = 1;   // of a completion, smoothed; a lost update does no harm

    /// <summary><see cref="Running"/> or <see cref="Waiting"/> may have changed. It is raised under the queue's lock.</summary>
    public event Action? Changed { add => _slots.Changed += value; remove => _slots.Changed -= value; }

    /// <summary>As of now.</summary>
    public QueueLimits Limits => _slots.Limits;

    /// <summary>With one replica.</summary>
    public QueueLimits BaseLimits => limits;

    public BackgroundPace Background => background;
    public Shutdown Shutdown => shutdown;

    public int Running => _slots.Running;

    public int Waiting => _slots.Waiting;

    internal Slots Slots => _slots;

    /// <summary>A slot for <paramref name="completions"/> completions; dispose it when they are done.</summary>
    /// <exception cref="ApiException">Busy: the queue is full or the wait was too long. Unavailable: the router is stopping, or the mesh is halted.</exception>
    public async Task<QueueSlot> EnterAsync(int completions, CancellationToken cancellationToken, Arrival arrival = default)
    {
        var halted = Open();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, shutdown.Begun, halted);
        var slot = new QueueSlot(this, new(Math.Min(completions, Limits.MaxConcurrent), arrival), halted);
        try
        {
            await slot.ReturnAsync(either.Token);
            return slot;
        }
        catch (Exception fault)
        {
            slot.Dispose();
            if (fault is not OperationCanceledException || cancellationToken.IsCancellationRequested)
                throw;
            throw halted.IsCancellationRequested ? ApiErrors.Halted() : ApiErrors.Stopping();
        }
    }

    /// <summary>A slot for the mesh's own work, which has no place here: each of its rounds waits for one of <see cref="BackgroundPace"/>'s.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public QueueSlot EnterBackground()
    {
        var halted = Open();
        background.Begin();
        return new(this, null, halted);
    }

    public void Dispose() => _slots.Dispose();

    internal void OnDone(TimeSpan held) => _meanSeconds += (held.TotalSeconds - _meanSeconds) * 0.1;

    /// <summary>Waits for the ticket's slots.</summary>
    internal async Task WaitAsync(Ticket ticket, CancellationToken cancellationToken)
    {
        try
        {
            if (!await _slots.TakeAsync(ticket).WaitAsync(limits.QueueTimeout, time, cancellationToken))
                throw ApiErrors.Busy(
                    $"Too many requests are running and waiting. At most {Limits.MaxConcurrent} run (Mesh__Router__MaxConcurrent) "
                    + $"and {Limits.MaxQueued} wait (Mesh__Router__MaxQueued). Please try again later.", Hint());
        }
        catch (TimeoutException)
        {
            _slots.Leave(ticket);
            throw ApiErrors.Busy(
                $"The request waited too long in the queue. The limit is {limits.QueueTimeout.TotalSeconds} s (Mesh__Router__QueueTimeout). Please try again later.",
                Hint());
        }
    }

    /// <summary>Whether anything begins now.</summary>
    /// <returns>Cancelled when the mesh is halted.</returns>
    private CancellationToken Open()
    {
        if (shutdown.Begun.IsCancellationRequested)
            throw ApiErrors.Stopping();
        // Read before it is asked whether the mesh may speak: a halt between the two is not missed.
        var halted = halt.Halted;
        return halt.MaySpeak && !halted.IsCancellationRequested ? halted : throw ApiErrors.Halted();
    }

    /// <summary>When the queue will have moved on, going by how long completions took lately.</summary>
    private TimeSpan Hint() => TimeSpan.FromSeconds(
        Math.Clamp(_meanSeconds * (Waiting + 1) / Limits.MaxConcurrent, 1, QueueLimits.MaxRetryAfter.TotalSeconds));
}
