using Mesh.Governance.Http;

namespace Mesh.Tunnels;

/// <summary>
/// Hands heads to one machine while it computes, which also shows that it lives. An idle machine gets none and lets its lease lapse; its next step waits for a head.
/// Halts and resumes go to every machine at once.
/// </summary>
public sealed class TunnelLease(MachineTunnel tunnel, ITunnelHost host, TimeProvider time)
{
    /// <summary>Together, the longest that a machine may be silent while it computes.</summary>
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(1), BusyTimeout = TimeSpan.FromSeconds(4);

    /// <summary>By then the machine has reported the session that a step began.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(5);

    private TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _used = long.MinValue;
    private int _calls;
    private volatile bool _isResting;

    private bool IsBusy => Volatile.Read(ref _calls) > 0 || tunnel.Experts.Any(e => e.ActiveSessions > 0)
        || (Volatile.Read(ref _used) is var used && used != long.MinValue && time.GetElapsedTime(used) < Linger);

    /// <summary>A step is on its way to the machine.</summary>
    public void OnStep()
    {
        Interlocked.Exchange(ref _used, time.GetTimestamp());
        if (_isResting)
            Wake();
    }

    /// <summary>Keeps the lease for as long as a call computes on the machine.</summary>
    public async Task<T> HoldAsync<T>(Func<Task<T>> call)
    {
        Interlocked.Increment(ref _calls);
        OnStep();
        try
        {
            return await call();
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }

    /// <summary>Has it look whether something is to be sent.</summary>
    public void Wake() => Volatile.Read(ref _woken).TrySetResult();

    /// <summary>Ends with an exception, when the machine does not answer or the tunnel has ended.</summary>
    public async Task RunAsync()
    {
        for (MeshNews? told = null; ;)
        {
            var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _isResting = true;
            Interlocked.Exchange(ref _woken, woken);
            var (news, isBusy) = (host.News, IsBusy);
            _isResting = !isBusy;
            if (news != told && (isBusy || news.Acts != (told?.Acts ?? ActsSnapshot.None)))
                await AskAsync("/chorus/head", (told = news).Json, isBusy ? BusyTimeout : host.Timeout);
            else if (isBusy)
                await AskAsync("/alive", null, BusyTimeout);
            if (isBusy)
                await ((Task)Task.WhenAny(news.Outdated, woken.Task).WaitAsync(Beat, time, tunnel.Ended)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            else
                await woken.Task.WaitAsync(tunnel.Ended);
            tunnel.Ended.ThrowIfCancellationRequested();
        }
    }

    private async Task AskAsync(string path, byte[]? body, TimeSpan timeout)
    {
        try
        {
            await tunnel.AskAsync(path, body, timeout, CancellationToken.None);
        }
        catch (HttpRequestException refused) when (refused.StatusCode is not null)
        {
            // Any answer shows that it lives. One that does not know the newest witnesses refuses heads until governance has given it their version.
        }
    }
}
