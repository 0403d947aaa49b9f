using Governance.Workflows.Ledger;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.State;

namespace Governance.Workflows.Labels;

/// <summary>Writes overrides of quarantined values into the ledger, and their one use.</summary>
internal sealed class OverrideOffice(GovernanceLedger ledger)
{
    /// <exception cref="ActRefusedException">The rules refuse it.</exception>
    public async Task<OverrideState> AllowAsync(string note, CancellationToken cancellationToken)
    {
        var id = EntryIds.Override(SignedAct.Parse<ValueOverride>(note).Hash);
        await ledger.AppendAsync(EntryTypes.Override, id, new(note), GovernanceJson.Default.NoteBody, cancellationToken);
        return ledger.State.FindOverride(id);
    }

    /// <summary>Of routers that ask at the same time one has it. Asking again for the same answer is the same use.</summary>
    /// <param name="hash">The value that it has to be about.</param>
    /// <param name="answer">SHA-256 of the answer's id.</param>
    /// <exception cref="ActRefusedException">It is not there, is about another value, or was used.</exception>
    public async Task<OverrideState> UseAsync(string id, string hash, string answer, CancellationToken cancellationToken)
    {
        var found = (await ledger.RefreshAsync(cancellationToken)).FindOverride(id);
        if (found.Act.Hash != hash)
            throw new ActRefusedException(ActCode.Invalid, $"This override is for the value {found.Act.Hash}, not for {hash}.");
        if (found.Answer is null)
            await ledger.AppendAsync(EntryTypes.OverrideUsed, EntryIds.OverrideUsed(id), new(id, answer), GovernanceJson.Default.OverrideUseBody, cancellationToken);
        found = ledger.State.FindOverride(id);
        return found.Answer == answer ? found : throw new ActRefusedException(ActCode.Conflict, "This override was already used. Each allows one answer.");
    }
}
