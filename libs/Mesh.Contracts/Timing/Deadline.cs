namespace Mesh.Contracts.Timing;

/// <summary>Cancels a call when its caller does or its time is over, and tells the two apart.</summary>
public sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _timer, _any;

    /// <param name="timeout">From now. <see cref="Timeout.InfiniteTimeSpan"/>: no time limit.</param>
    /// <param name="other">Cancels the call too, such as the end of its connection.</param>
    public Deadline(TimeSpan timeout, TimeProvider time, CancellationToken caller, CancellationToken other = default)
    {
        (_timer, Caller) = (new(timeout, time), caller);
        _any = CancellationTokenSource.CreateLinkedTokenSource(_timer.Token, caller, other);
    }

    public CancellationToken Token => _any.Token;

    public CancellationToken Caller { get; }

    /// <summary>The time is over, and the caller has not cancelled.</summary>
    public bool HasPassed => _timer.IsCancellationRequested && !Caller.IsCancellationRequested;

    /// <summary>Starts the time again, unless it is over.</summary>
    public void Set(TimeSpan timeout) => _timer.CancelAfter(timeout);

    /// <summary>Stops the work that is no longer needed.</summary>
    public Task CancelAsync() => _any.CancelAsync();

    public void Dispose()
    {
        _any.Dispose();
        _timer.Dispose();
    }
}
