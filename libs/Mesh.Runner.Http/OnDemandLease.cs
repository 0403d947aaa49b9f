using Mesh.Contracts.Timing;
using Mesh.Governance.Http;
using Mesh.Ledger.Leases;

namespace Mesh.Runner.Http;

/// <summary>The lease of a joined machine. Gateways renew it only while the machine has work, so it may lapse in between, and work waits for the next head.</summary>
public sealed class OnDemandLease(IMeshNode node, TimeProvider time)
{
    /// <summary>A gateway sends its head with the work. If that one is too old, the next comes within a third of a lease.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>The head and the step travel side by side. After a rest, the step must not begin under a lease that could end before the head is here.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>Shorter than the time for which a gateway keeps sending heads after a step.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(3);

    private long _missedAt = -1, _workedAt = long.MinValue;

    /// <summary>Work needed the lease, and it has not come since.</summary>
    public bool IsMissed => !node.MaySpeak && Volatile.Read(ref _missedAt) == node.Revision;

    public bool IsHalted => node.IsHalted;

    private bool IsEnding => node.Lease == LeaseState.Held && node.LeaseLeft < Margin;

    /// <summary>Work was cut off because the lease ended.</summary>
    public void OnMissed() => Volatile.Write(ref _missedAt, node.Revision);

    /// <returns>Is cancelled when this machine must stop computing. Null: the mesh is halted, or no head came.</returns>
    public async ValueTask<CancellationToken?> WaitAsync(CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        if (Volatile.Read(ref _workedAt) is var worked && (worked == long.MinValue || time.GetElapsedTime(worked, started) > Rest) && IsEnding)
            await WaitForRenewalAsync(cancellationToken);
        while (!node.IsHalted)
        {
            var (revision, halted) = (node.Revision, node.Halted);
            if (node.MaySpeak && !halted.IsCancellationRequested)
            {
                Volatile.Write(ref _workedAt, started);
                return halted;
            }
            if (Timeout - time.GetElapsedTime(started) is not { Ticks: > 0 } left)
            {
                OnMissed();
                break;
            }
            using var deadline = new Deadline(left, time, cancellationToken);
            await ((Task)node.WaitForChangeAsync(revision, deadline.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
        return null;
    }

    /// <summary>Also ends when the lease does.</summary>
    private async Task WaitForRenewalAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Margin, time, cancellationToken, node.Halted);
        try
        {
            for (string? head = null; IsEnding;)
                head = await node.WaitForHeadAsync(head, deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // From here on it is the wait for a lease that has lapsed.
        }
    }
}
