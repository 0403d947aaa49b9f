using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http.Machines;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Ledger.Checkpoints;

namespace Governance.Workflows.Witnessing;

/// <summary>What only governance does for the replicas that follow it: it records their reports, and gives routers the ledger's entries.</summary>
internal sealed partial class ReplicaOffice(GovernanceLedger ledger, FleetReplicas replicas, TimeProvider time, ILogger<ReplicaOffice> log) : IReplicaOffice
{
    /// <summary>The head in the same answer must still give a lease.</summary>
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(2);

    public void Record(Fleet fleet, ReplicaReport report) =>
        replicas.Record(fleet, report, ledger.Opened.IsCompletedSuccessfully ? ledger.State.Configuration!.Canary?.Proposal : null);

    public async Task<LedgerPage?> PageAsync(long read, SignedCheckpoint head, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(PageTimeout, time, cancellationToken);
        try
        {
            return await EntryDelivery.PageAsync(ledger, read, head, deadline.Token);
        }
        catch (Exception fault)
        {
            LogNoPage(read, fault.Message);
            return null;
        }
    }

    [LoggerMessage(LogLevel.Debug, "Cannot read the entries from {First} on for a replica, which will ask again: {Fault}")]
    private partial void LogNoPage(long first, string fault);
}
