using Mesh.Contracts.Timing;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Pools.Retries;
using Mesh.Store;

namespace Mesh.Features.Memory.Storage;

/// <summary>Decides when the table is refreshed: before each question of a caller who has memories, and by a poll that finds a caller's first one.</summary>
public sealed partial class MemoryFollower(
    MemoryStore store, MemoryTable table, Database database, NodeSleep sleep, TimeProvider time, ILogger<MemoryFollower> log) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2), RefreshTimeout = TimeSpan.FromSeconds(5);

    /// <summary>For so long after the first start, questions wait for the sidecar, which may have memories from before format 48.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30), MaxStartPause = TimeSpan.FromMilliseconds(100);

    /// <summary>For so long they wait for the first load, if the store answers.</summary>
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromMinutes(2);

    private readonly long _started = time.GetTimestamp();

    /// <summary>A question has waited in vain. No other one waits until a poll gets through.</summary>
    private volatile bool _isStalled;

    private int _isFailing;

    /// <summary>False: the store has never answered, so anybody may have memories that the table lacks.</summary>
    public bool IsLoaded => store.IsLoaded;

    /// <summary>Whether the caller may have memories, and the store confirms that the table is current.</summary>
    public async ValueTask<bool> ConfirmAsync(Caller caller, CancellationToken cancellationToken)
    {
        var isLoaded = store.IsLoaded;
        var timeout = isLoaded ? RefreshTimeout : LoadTimeout - time.GetElapsedTime(_started);
        if (_isStalled || timeout <= TimeSpan.Zero || (isLoaded && !table.MayHaveAnyFor(caller)))
            return false;
        using var deadline = new Deadline(timeout, time, cancellationToken);
        try
        {
            if (isLoaded)
                return await TryRefreshAsync(deadline.Token);
            await Backoff.UntilAsync(
                async () => await TryRefreshAsync(deadline.Token) || database.Fault is not null || time.GetElapsedTime(_started) >= StartTimeout,
                MaxStartPause, time, deadline.Token);
            _isStalled = !store.IsLoaded;
            return store.IsLoaded && table.MayHaveAnyFor(caller);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            _isStalled = true;
            OnFailure("Reading them takes too long.");
            return false;
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await Backoff.UntilAsync(() => TryRefreshAsync(stoppingToken), PollInterval, time, stoppingToken);
            await sleep.Awake.WaitAsync(stoppingToken);
            await Task.Delay(PollInterval, time, stoppingToken);
        }
    }

    private async Task<bool> TryRefreshAsync(CancellationToken cancellationToken)
    {
        try
        {
            await store.RefreshAsync(cancellationToken);
            (_isStalled, _isFailing) = (false, 0);
            return true;
        }
        catch (StateStoreException fault)
        {
            OnFailure(fault.Message);
            return false;
        }
    }

    private void OnFailure(string reason)
    {
        var matters = store.IsLoaded ? table.Usage().Count > 0 : time.GetElapsedTime(_started) >= StartTimeout;
        if (matters && Interlocked.Exchange(ref _isFailing, 1) == 0)
            LogUnavailable(reason);
    }

    [LoggerMessage(LogLevel.Warning, "Questions are answered without memories until these can be read: {Reason}")]
    private partial void LogUnavailable(string reason);
}
