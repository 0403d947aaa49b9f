namespace Mesh.Governance.Http;

/// <summary>
/// Whether this node sleeps. Governance puts an idle mesh to sleep with one open call to each node, and sends no heads meanwhile. A node that has work ends its call,
/// which wakes all of them. Safe for concurrent use.
/// </summary>
public sealed class NodeSleep(TimeProvider time)
{
    /// <summary>Then the mesh wakes for one round, and everything that rests has a turn.</summary>
    public static readonly TimeSpan MaxSleep = TimeSpan.FromMinutes(10);

    /// <summary>Without work for so long, a node is idle.</summary>
    internal static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(3);

    /// <summary>A node that gets no lease so soon after waking has lost it.</summary>
    internal static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly long _started = time.GetTimestamp();
    private volatile TaskCompletionSource? _sleep, _renewal;
    private long _used = time.GetTimestamp(), _fellAsleep;
    private TimeSpan _slept;
    private int _holds;

    /// <summary>Complete unless the node sleeps. A loop that polls waits for this before its pause. So it polls once more after the last work, and not beside the first.</summary>
    public Task Awake => _sleep?.Task ?? Task.CompletedTask;

    /// <summary>After a sleep, completes when the node has its lease and all halts again, or has waited for them in vain.</summary>
    public Task Renewed => _renewal?.Task ?? Task.CompletedTask;

    /// <summary>A clock that stands still during a sleep. It measures the age of what others repeat only while they are awake.</summary>
    public TimeSpan AwakeTime
    {
        get
        {
            lock (_gate)
                return time.GetElapsedTime(_started, _sleep is null ? time.GetTimestamp() : _fellAsleep) - _slept;
        }
    }

    internal bool IsIdle
    {
        get
        {
            lock (_gate)
                return _holds == 0 && Renewed.IsCompleted && time.GetElapsedTime(_used) >= IdleTime;
        }
    }

    /// <summary>There is work: the mesh wakes, and stays awake for a moment.</summary>
    public void Wake() => Use(0);

    /// <summary>Wakes the mesh, and keeps it awake until <see cref="Release"/>.</summary>
    public void Hold() => Use(1);

    public void Release() => Use(-1);

    /// <summary>Sleeps until there is work, a head comes or the token ends. Returns at once unless the node is idle.</summary>
    /// <param name="onRenewed">Called when <see cref="Renewed"/> has completed.</param>
    internal async Task SleepAsync(Action onRenewed, CancellationToken cancellationToken)
    {
        TaskCompletionSource sleep = new(TaskCreationOptions.RunContinuationsAsynchronously), renewal = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (!IsIdle)
                return;
            (_sleep, _renewal, _fellAsleep) = (sleep, renewal, time.GetTimestamp());
        }
        await sleep.Task.WaitAsync(MaxSleep, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        End();
        _ = RenewAsync();

        async Task RenewAsync()
        {
            await renewal.Task.WaitAsync(RenewalTimeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            renewal.TrySetResult();
            onRenewed();
        }
    }

    /// <summary>A head has given the lease, so governance is awake.</summary>
    internal void OnLease()
    {
        lock (_gate)
        {
            End();
            _renewal?.TrySetResult();
        }
    }

    private void Use(int holds)
    {
        lock (_gate)
        {
            (_holds, _used) = (_holds + holds, time.GetTimestamp());
            End();
        }
    }

    private void End()
    {
        lock (_gate)
        {
            if (_sleep is not { } sleep)
                return;
            (_slept, _sleep) = (_slept + time.GetElapsedTime(_fellAsleep), null);
            sleep.SetResult();
        }
    }
}
