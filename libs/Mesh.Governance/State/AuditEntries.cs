using System.Security.Cryptography;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Ledger.Entries;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>What routers tell of experts' answers. They may tell it while halted too.</summary>
internal static class AuditEntries
{
    public static GovernanceState Record(GovernanceState state, LedgerEntry entry)
    {
        var signed = SignedAct.Parse<AuditReport>(entry.Read(GovernanceJson.Default.NoteBody).Note).Of(state.Governed);
        var act = signed.Act;
        entry.RequireId(EntryIds.Audits(act));
        Require(signed.SignedByNode(act.Router, NodeKind.Router, state.Governed) is not null, ActCode.WrongSignature,
            $"This report is not signed by a router '{act.Router}' of this mesh.");
        SignedAct.CheckNotAhead<AuditReport>(act.Created / 1000, entry.Time / 1000.0);
        if (state.Audits.TryGetValue(act.Router, out var last))
        {
            Require(act.Created > last.Created, ActCode.Conflict, $"The router '{act.Router}' has already sent a newer report.");
            Require(act.Seed is null || Convert.ToHexStringLower(SHA256.HashData(Convert.FromHexString(act.Seed))) == last.Draw, ActCode.Invalid,
                "The seed is not the one that the router's last report committed to.");
            Require(act.Seed is not null || act.Draw == last.Draw, ActCode.Invalid, "A report that commits to a new seed must reveal the previous one.");
        }
        var breaches = act.Findings.Where(f => f.Breach && !state.Breaches.ContainsKey(f.Expert.Value)).Select(f => KeyValuePair.Create(f.Expert.Value, entry.Id));
        return state with { Audits = state.Audits.SetItem(act.Router, act), Breaches = state.Breaches.AddRange(breaches.Take(GovernanceState.MostBreaches - state.Breaches.Count)) };
    }

    /// <summary>
    /// The node that may have an expert quarantined without a vote: governance itself, once audits have shown a breach. People release the expert as any other. Null: it takes a member.
    /// </summary>
    public static MeshNode? MayQuarantine(GovernanceState state, SignedAct<Proposal> signed) =>
        signed.Act.Operation is QuarantineExpert(var expert, _) && state.Breaches.ContainsKey(expert.Value)
            ? signed.SignedByNode(signed.Act.Proposer, NodeKind.Governance, state.Governed) : null;
}
