using System.Security.Cryptography;
using System.Text;
using Governance.Workflows.Ledger;
using Governance.Workflows.Proposals;
using Mesh.Contracts.Experts;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;
using Mesh.Governance.State;

namespace Governance.Workflows.Audits;

/// <summary>Writes routers' reports of audits into the ledger, and has experts quarantined that were found wrong.</summary>
internal sealed partial class AuditRecorder(GovernanceLedger ledger, FleetAudits fleets, ProposalOffice proposals, IMeshNode node, ILogger<AuditRecorder> log)
{
    private const long Deadline = 86_400;   // seconds; it needs no votes

    /// <exception cref="ActRefusedException">The rules refuse it.</exception>
    public async Task<AuditReport> RecordAsync(string note, CancellationToken cancellationToken)
    {
        var act = SignedAct.Parse<AuditReport>(note).Act;
        await ledger.AppendAsync(EntryTypes.Audits, EntryIds.Audits(act), new(note), GovernanceJson.Default.NoteBody, cancellationToken);
        await QuarantineAllAsync(act, cancellationToken);
        return act;
    }

    /// <inheritdoc cref="FleetAudits.RecordAsync"/>
    public async Task<BatchPlace> RecordReplicaAsync(string note, CancellationToken cancellationToken)
    {
        var place = await fleets.RecordAsync(note, cancellationToken);
        // All replicas of a batch then make the same proposal, which is one entry.
        await QuarantineAllAsync(ledger.State.Audits[SignedAct.Parse<ReplicaAudits>(note).Act.Router], cancellationToken);
        return place;
    }

    private async Task QuarantineAllAsync(AuditReport act, CancellationToken cancellationToken)
    {
        // Those of earlier reports too: this process may have died between a report and what follows from it.
        var state = ledger.State;
        foreach (var (expert, entry) in state.Breaches)
            if (!state.Configuration!.Routing.Experts.Quarantined.Contains(ExpertId.Parse(expert)))
                await QuarantineAsync(ExpertId.Parse(expert), entry, act.Created / 1000, cancellationToken);
    }

    private async Task QuarantineAsync(ExpertId expert, string entry, long created, CancellationToken cancellationToken)
    {
        var why = $"Audits show that its answers do not match the model that it declares. See the ledger entry {entry}.";
        var nonce = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(entry)).AsSpan(0, 16));
        var act = new Proposal(ledger.State.Configuration!.Mesh, node.Name, new QuarantineExpert(expert, why), why, created, created + Deadline, nonce);
        if (node.Sign(SignedAct.TextOf(act)) is not { } signed)
            return;
        try
        {
            await proposals.ProposeAsync(signed.ToString(), cancellationToken);
        }
        catch (ActRefusedException refused)
        {
            // It is under way, the mesh is halted, or people closed the domain: the next report tries again.
            LogNotQuarantined(expert, refused.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} failed an audit and is not quarantined yet: {Reason}")]
    private partial void LogNotQuarantined(ExpertId expert, string reason);
}
