namespace Mesh.Contracts.Streams;

/// <summary>Ticks every <see cref="StreamContract.Heartbeat"/> while a stream has steps under way, and less often while it is idle. Safe for concurrent use.</summary>
public sealed class HeartbeatTimer : IDisposable
{
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private readonly int _idleBeats;
    private readonly Func<bool> _isBusy;
    private readonly Action<int> _tick;
    private bool _isIdle, _wasUsed, _isDisposed;

    /// <param name="idleBeats">An idle stream has one tick in so many heartbeats, 1 to <see cref="StreamContract.MaxIdleBeats"/>.</param>
    /// <param name="isBusy">Whether a step is under way.</param>
    /// <param name="tick">Gets the number of heartbeats that this tick stands for.</param>
    public HeartbeatTimer(TimeProvider time, int idleBeats, Func<bool> isBusy, Action<int> tick)
    {
        (_idleBeats, _isBusy, _tick) = (Math.Clamp(idleBeats, 1, StreamContract.MaxIdleBeats), isBusy, tick);
        _timer = time.CreateTimer(static timer => ((HeartbeatTimer)timer!).Tick(), this, StreamContract.Heartbeat, StreamContract.Heartbeat);
    }

    public void OnStep()
    {
        lock (_gate)
        {
            _wasUsed = true;
            if (_isIdle)
                SetIdle(false);
        }
    }

    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        _timer.Dispose();
    }

    private void Tick()
    {
        var (isBusy, beats) = (_isBusy(), 1);
        lock (_gate)
        {
            if (_isIdle)
                beats = _idleBeats;
            else if (!isBusy && !_wasUsed && _idleBeats > 1)
                SetIdle(true);
            _wasUsed = false;
        }
        _tick(beats);
    }

    private void SetIdle(bool isIdle)
    {
        _isIdle = isIdle;
        var period = StreamContract.Heartbeat * (isIdle ? _idleBeats : 1);
        if (!_isDisposed)
            _timer.Change(period, period);
    }
}
