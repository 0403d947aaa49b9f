using Mesh.Governance.Acts;
using Mesh.Governance.State;

namespace Governance.Workflows.Ledger;

/// <summary>Writes the next version of the configuration, which is not a matter of choice: it follows from the newest and from what was decided.</summary>
internal sealed class ConfigurationWriter(GovernanceLedger ledger)
{
    private const int Attempts = 5;

    /// <summary>Does nothing when it was done before.</summary>
    /// <param name="id">The proposal's hash, for <see cref="Stage.HaltUndo"/> the halt's id.</param>
    /// <exception cref="ActRefusedException">The rules do not allow the stage now.</exception>
    /// <exception cref="QuorumUnavailableException">It is written, and commits when there is a quorum.</exception>
    public async Task WriteAsync(Stage stage, string id, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var state = await ledger.RefreshAsync(cancellationToken);
            if (await ledger.FindAsync(EntryIds.Configuration(stage, id), cancellationToken) is { } index)
            {
                await ledger.WaitUntilCommittedAsync(index, cancellationToken);
                return;
            }
            var next = state.Next(stage, id);
            var draft = Drafts.Configuration(stage, id, next);
            try
            {
                await ledger.AppendAsync(draft, cancellationToken);
                return;
            }
            catch (ActRefusedException refused) when (refused.Code == ActCode.Conflict && attempt < Attempts)
            {
                // Another version came between reading and writing.
            }
        }
    }
}
