namespace Router.Api.Http.Sending;

/// <summary>Fills the silences of a stream until it is disposed. A long prompt takes minutes on a CPU, and clients and proxies give up a silent stream.</summary>
internal sealed class KeepAlive : IAsyncDisposable
{
    /// <summary>Longer than the wait for an expert, so that such a failure keeps its status code. Two of them are shorter than the minute that proxies wait.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(25);

    private readonly CancellationTokenSource _stop;
    private readonly Task _running;

    /// <param name="ping">Writes the sign of life, and whatever must come before it.</param>
    /// <param name="first">The wait before the first one.</param>
    public KeepAlive(EventStream events, Action ping, TimeSpan first, TimeProvider time, CancellationToken cancellationToken)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _running = RunAsync(events, ping, first, time, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private static async Task RunAsync(EventStream events, Action ping, TimeSpan first, TimeProvider time, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(first, time);
        using var ending = cancellationToken.Register(timer.Dispose);   // every stream ends so, and should not pay for an exception
        for (var seen = 0; await timer.WaitForNextTickAsync(CancellationToken.None);)
        {
            if (timer.Period != Interval)
                timer.Period = Interval;
            await events.EnterAsync(cancellationToken);
            try
            {
                if (events.Count == seen)
                {
                    ping();
                    await events.FlushAsync(cancellationToken);
                }
                seen = events.Count;
            }
            finally
            {
                events.Leave();
            }
        }
    }
}
