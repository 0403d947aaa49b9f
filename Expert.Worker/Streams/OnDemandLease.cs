using Mesh.Governance.Http;

namespace Expert.Worker.Streams;

/// <summary>The lease of a joined machine. Gateways renew it only while the machine has work, so it may lapse in between, and work waits for the next head.</summary>
internal sealed class OnDemandLease(IMeshNode node, TimeProvider time)
{
    /// <summary>A gateway sends its head with the work. If that one is too old, the next comes within a third of a lease.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private long _missedAt = -1;

    /// <summary>Work needed the lease, and it has not come since.</summary>
    public bool IsMissed => !node.MaySpeak && Volatile.Read(ref _missedAt) == node.Revision;

    public bool IsHalted => node.IsHalted;

    /// <summary>Work was cut off because the lease ended.</summary>
    public void OnMissed() => Volatile.Write(ref _missedAt, node.Revision);

    /// <returns>Is cancelled when this machine must stop computing. Null: the mesh is halted, or no head came.</returns>
    public async ValueTask<CancellationToken?> WaitAsync(CancellationToken cancellationToken)
    {
        for (var started = time.GetTimestamp(); !node.IsHalted;)
        {
            var (revision, halted) = (node.Revision, node.Halted);
            if (node.MaySpeak && !halted.IsCancellationRequested)
                return halted;
            if (Timeout - time.GetElapsedTime(started) is not { Ticks: > 0 } left)
            {
                OnMissed();
                break;
            }
            using var deadline = new CancellationTokenSource(left, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
            await ((Task)node.WaitForChangeAsync(revision, either.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
        return null;
    }
}
