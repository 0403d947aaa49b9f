using Mesh.Ledger.Leases;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http.Nodes;

internal sealed partial class GovernedNode
{
    [LoggerMessage(LogLevel.Warning, "{Node} is halted by {Halt}.")]
    private partial void LogHalted(string node, string halt);

    [LoggerMessage(LogLevel.Warning, "{Node}: a halt was ended; {Count} are still active.")]
    private partial void LogResumed(string node, int count);

    [LoggerMessage(LogLevel.Warning, "{Node} starts halted: {Count} halts are active.")]
    private partial void LogStartsHalted(string node, int count);

    [LoggerMessage(LogLevel.Information, "The node '{Node}' is governed in the mesh '{Mesh}', version {Version}; its key is {Key}.")]
    private partial void LogGoverned(string node, string mesh, long version, string key);

    [LoggerMessage(LogLevel.Information, "Running version {Version} of the configuration.")]
    private partial void LogConfigured(long version);

    [LoggerMessage("The lease is {Lease}; it was {Last}.")]
    private partial void LogLease(LogLevel level, LeaseState lease, LeaseState last);

    [LoggerMessage(LogLevel.Critical, "{Fault}")]
    private partial void LogWitnessLost(string fault);

    [LoggerMessage(LogLevel.Critical, "Two committed checkpoints have size {Size}: {Root} and the earlier {Known}. More witnesses are dishonest than the quorum tolerates.")]
    private partial void LogForked(long size, string root, string known);

    [LoggerMessage(LogLevel.Warning, "{File} is damaged, so this node accepts no machine until governance has sent the ledger again: {Fault}")]
    private partial void LogMachinesLost(string file, string fault);

    [LoggerMessage(LogLevel.Warning, "Cannot write {File}; joins and revocations still apply, and the write is retried: {Fault}")]
    private partial void LogMachinesUnsaved(string file, string fault);

    [LoggerMessage(LogLevel.Warning, "This node has only {Read} of {Committed} committed entries, so it may not know of a revoked machine. Check the log of governance.")]
    private partial void LogEntriesMissing(long read, long committed);

    [LoggerMessage(LogLevel.Error, "{Fault} Until then this node keeps the settings and machines that it has.")]
    private partial void LogOutdated(string fault);

    [LoggerMessage(LogLevel.Error, "A halt handler failed; all handlers were still notified.")]
    private partial void LogStreamFault(Exception fault);
}
