namespace Mesh.Pools.Queueing;

/// <summary>The end of the router: nothing new begins once it was told to stop, what runs has a grace to end by itself.</summary>
public sealed class Shutdown : IDisposable
{
    private readonly CancellationTokenSource _over = new();
    private readonly CancellationTokenRegistration _stopping;
    private ITimer? _timer;

    public Shutdown(TimeSpan grace, TimeProvider time, CancellationToken stopping)
    {
        (Begun, Over) = (stopping, _over.Token);
        _stopping = stopping.Register(() =>
            _timer = time.CreateTimer(static over => ((CancellationTokenSource)over!).Cancel(), _over, grace, Timeout.InfiniteTimeSpan));
    }

    /// <summary>The router was told to stop.</summary>
    public CancellationToken Begun { get; }

    /// <summary>The grace has passed.</summary>
    public CancellationToken Over { get; }

    public void Dispose()
    {
        _stopping.Dispose();
        _timer?.Dispose();
        _over.Dispose();
    }
}
