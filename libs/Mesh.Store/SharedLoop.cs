using Mesh.Contracts.Timing;

namespace Mesh.Store;

/// <summary>
/// Talks to a shared store in the background, one round at a time, so a store that hangs holds up nothing else.
/// It does not rest while the mesh sleeps, or the first request would have to wait for the store.
/// </summary>
/// <param name="interval">Between rounds that nobody asked for, and after a failure.</param>
public abstract partial class SharedLoop(TimeSpan interval, TimeProvider time, ILogger log) : BackgroundService
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private TaskCompletionSource<bool> _next = NewSource(), _wake = NewSource();
    private volatile bool _isFailing;

    /// <summary>The last round has failed, or somebody has waited for it in vain.</summary>
    public bool IsFailing => _isFailing;

    /// <summary>Whether a stop ends with one more round, which writes what is buffered.</summary>
    protected virtual bool FlushesAtStop => false;

    /// <summary>Asked after a round. If so, the next one comes only when somebody asks for it.</summary>
    protected virtual bool MayRest => false;

    /// <summary>Waits for a round that starts after this call. Callers that come together share one.</summary>
    /// <returns>False: it has failed or is late.</returns>
    public async Task<bool> RunRoundAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await Wake().WaitAsync(timeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            _isFailing = true;
            return false;
        }
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        // The host's own time may have gone into running answers.
        using var deadline = new Deadline(StopTimeout, time, CancellationToken.None);
        await base.StopAsync(deadline.Token);
        if (FlushesAtStop && ExecuteTask is { IsCompleted: true })
            await ((Task)TryRoundAsync(deadline.Token)).WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <exception cref="StateStoreException">It is tried again.</exception>
    protected abstract Task RoundAsync(CancellationToken cancellationToken);

    /// <summary>Asks for a round now. The task says whether that succeeded.</summary>
    protected Task<bool> Wake()
    {
        lock (_gate)
        {
            _wake.TrySetResult(true);
            return _next.Task;
        }
    }

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            TaskCompletionSource<bool> round, wake = NewSource();
            lock (_gate)
                (round, _next, _wake) = (_next, NewSource(), wake);
            var isDone = await TryRoundAsync(stoppingToken);
            _isFailing = !isDone;
            round.SetResult(isDone);
            var pause = isDone ? wake.Task.WaitAsync(MayRest ? Timeout.InfiniteTimeSpan : interval, time, stoppingToken)
                : Task.Delay(interval, time, stoppingToken);
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static TaskCompletionSource<bool> NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task<bool> TryRoundAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RoundAsync(cancellationToken);
            return true;
        }
        catch (Exception fault)
        {
            // Nothing here is worth the router's running answers.
            if (fault is not StateStoreException && !cancellationToken.IsCancellationRequested && !_isFailing)
                LogDefect(log, fault);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Error, "Failed to exchange state with the other routers. It is tried again.")]
    private static partial void LogDefect(ILogger log, Exception fault);
}
