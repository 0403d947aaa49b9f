using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Metering;

namespace Mesh.Pools.Queueing;

/// <summary>
/// The places of one request in the <see cref="GenerationQueue"/>. They belong to its work: whoever waits for something else gives them back meanwhile, or a few
/// slow readers could hold them all. Its choices may charge and pause at the same time.
/// </summary>
public sealed class QueueSlot : IGenerationPause, IDisposable
{
    private readonly GenerationQueue _queue;
    private readonly Ticket? _ticket;
    private bool _isPresent, _done;

    /// <param name="ticket">Null: the mesh's own work, whose every round waits for its place by itself.</param>
    internal QueueSlot(GenerationQueue queue, Ticket? ticket, CancellationToken halted) => (_queue, _ticket, Halted) = (queue, ticket, halted);

    /// <summary>The mesh was halted while this slot lasted: the work ends, and nothing of it goes out.</summary>
    public CancellationToken Halted { get; }

    /// <summary>Between <see cref="Leave"/> and <see cref="ReturnAsync"/>.</summary>
    public bool HasLeft => _ticket is not null && !_isPresent;

    /// <summary>How long it held its places, all in all. Complete once it is disposed.</summary>
    public TimeSpan Held => _ticket?.Held ?? default;

    /// <summary>Is told of pauses.</summary>
    internal IRequestMeter? Meter { get; set; }

    /// <summary>Its caller had other requests in the queue when it came.</summary>
    internal bool HasSiblings => _ticket is { HasSiblings: true };

    /// <summary>Counts tokens as served to its caller. A negative number takes some back.</summary>
    public void Charge(int tokens)
    {
        if (_ticket is not null && tokens != 0)
            _queue.Slots.Charge(_ticket, tokens);
    }

    public bool IsDue() => _ticket is not null && _queue.Slots.IsDue(_ticket);

    /// <remarks>It has begun, so neither a full queue nor the queue's timeout ends the wait.</remarks>
    public async Task PauseAsync(CancellationToken cancellationToken)
    {
        using (Meter.Measure(RequestPhase.QueueAgain))
            await _queue.Slots.PauseAsync(_ticket!).WaitAsync(cancellationToken);
    }

    /// <summary>Gives the places to others.</summary>
    public void Leave()
    {
        if (!_isPresent)
            return;
        _isPresent = false;
        _queue.Slots.Leave(_ticket!);
        _queue.Background.OnUserGone();
    }

    /// <summary>Waits for the places, behind those of its caller's requests that wait already. If that fails, the slot must be disposed.</summary>
    /// <exception cref="ApiException">Busy: the wait was too long, or it has not begun and the queue is full.</exception>
    public Task ReturnAsync(CancellationToken cancellationToken)
    {
        _isPresent = true;
        _queue.Background.OnUser();
        return _queue.WaitAsync(_ticket!, cancellationToken);
    }

    /// <summary>The work is done, or given up.</summary>
    public void Dispose()
    {
        if (_done)
            return;
        _done = true;
        if (_ticket is null)
        {
            _queue.Background.End();
            return;
        }
        Leave();
        _queue.Slots.End(_ticket);
        if (_ticket.Slice > 0)
            _queue.OnDone(Held);
    }
}
