using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Ledger.Entries;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>What the ledger holds of a router's secret seeds, which pick the sessions that are audited.</summary>
/// <param name="Draw">Of its last report.</param>
/// <param name="Commitment">SHA-256 of the seed that it has yet to reveal. It differs from <paramref name="Draw"/> after a loss. Null: it has to commit to the next one.</param>
/// <param name="Lost">Seeds that it never revealed. Nobody can check whether it chose or spared sessions by hand while they held.</param>
/// <param name="LastLoss">The id of the entry that records the last of them.</param>
public sealed record RouterSeeds(string Router, string Draw, string? Commitment = null, int Lost = 0, string? LastLoss = null);

/// <summary>What routers tell of experts' answers. They may tell it while halted too.</summary>
internal static class AuditEntries
{
    private const long MaxEvidenceAgeMs = 300_000;
    private const string OtherSeed = "The seed is not the one that the router committed to.";

    public static GovernanceState Record(GovernanceState state, LedgerEntry entry)
    {
        var body = entry.Read(GovernanceJson.Default.AuditsBody);
        var signed = SignedAct.Parse<AuditReport>(body.Note).Of(state.Governed);
        var act = signed.Act;
        entry.RequireId(EntryIds.Audits(act));
        if (act.Governance is not null)
            RequireOfFleet(signed, body.Evidence, state.Governed);
        else
        {
            Require(signed.SignedByNode(act.Router, NodeKind.Router, state.Governed) is not null, ActCode.WrongSignature,
                $"This report is not signed by a router '{act.Router}' of this mesh.");
            Require(body.Evidence is null, ActCode.Invalid, "Only a fleet's report has evidence.");
        }
        SignedAct.CheckNotAhead<AuditReport>(act.Created / 1000, entry.Time / 1000.0);
        var known = state.Seeds.GetValueOrDefault(act.Router);
        // A fleet that takes the name of a removed router cannot know that one's seed.
        if (state.Audits.TryGetValue(act.Router, out var last) && last.Governance is null && act.Governance is not null)
            known = known! with { Draw = act.Draw, Commitment = act.Draw };
        else if (last is not null)
        {
            Require(act.Created > last.Created, ActCode.Conflict, $"The router '{act.Router}' has already sent a newer report.");
            Require(act.Seed is null || CommitmentOf(act.Seed) == last.Draw, ActCode.Invalid, OtherSeed);
            Require(act.Seed is not null || act.Draw == last.Draw, ActCode.Invalid, "A report that commits to a new seed must reveal the previous one.");
        }
        state = state with { Seeds = state.Seeds.SetItem(act.Router, After(known, act, entry.Id)) };
        var breaches = act.Findings.Where(f => f.Breach && !state.Breaches.ContainsKey(f.Expert.Value)).Select(f => KeyValuePair.Create(f.Expert.Value, entry.Id));
        return state with { Audits = state.Audits.SetItem(act.Router, act), Breaches = state.Breaches.AddRange(breaches.Take(GovernanceState.MostBreaches - state.Breaches.Count)) };
    }

    /// <summary>
    /// The node that may have an expert quarantined without a vote: governance itself, once audits have shown a breach. People release the expert as any other. Null: it takes a member.
    /// </summary>
    public static MeshNode? MayQuarantine(GovernanceState state, SignedAct<Proposal> signed) =>
        signed.Act.Operation is QuarantineExpert(var expert, _) && state.Breaches.ContainsKey(expert.Value)
            ? signed.SignedByNode(signed.Act.Proposer, NodeKind.Governance, state.Governed) : null;

    /// <summary>Governance signs for a fleet. A breach quarantines without a vote, so governance must show that a replica found it just now.</summary>
    private static void RequireOfFleet(SignedAct<AuditReport> signed, string? evidence, MeshConfiguration configuration)
    {
        var act = signed.Act;
        Require(configuration.FindFleet(act.Router) is { Role: NodeKind.Router }, ActCode.WrongSignature, $"'{act.Router}' is not a router fleet of this mesh.");
        Require(signed.SignedByNode(act.Governance!, NodeKind.Governance, configuration) is not null, ActCode.WrongSignature,
            "A fleet's report must be signed by this mesh's governance.");
        var found = evidence is null ? null : SignedAct.Parse<ReplicaAudits>(evidence).Of(configuration);
        Require(found is null || (found.Act.Router == act.Router && found.IsSignedByRouterFleet(act.Router, configuration)), ActCode.WrongSignature,
            $"The evidence is not signed by the fleet '{act.Router}'.");
        Require(found is null || Math.Abs(found.Act.Created - act.Created) <= MaxEvidenceAgeMs, ActCode.Late, "The evidence is of another time.");
        Require(!Breached(act.Findings).Except(Breached(found?.Act.Findings ?? [])).Any(), ActCode.Invalid,
            "A fleet's report can name only the breaches that its evidence names.");

        static IEnumerable<ExpertId> Breached(IEnumerable<AuditFinding> findings) => findings.Where(f => f.Breach).Select(f => f.Expert);
    }

    private static RouterSeeds After(RouterSeeds? known, AuditReport act, string entry)
    {
        known ??= new(act.Router, act.Draw, act.Draw);
        switch (SeedReport.In(act))
        {
            case (SeedEvent.Lost, var commitment):
                // A report may be sent again when its answer got lost.
                return commitment == known.Commitment ? known : known with { Commitment = commitment, Lost = known.Lost + 1, LastLoss = entry };
            case (SeedEvent.Revealed, var seed):
                Require(CommitmentOf(seed) == known.Commitment, ActCode.Invalid, OtherSeed);
                return known with { Commitment = null };
            case (SeedEvent.Next, var commitment):
                Require(known.Commitment is null, ActCode.Invalid, "A router must reveal its seed, or record it as lost, before it commits to the next one.");
                return known with { Commitment = commitment };
            default:
                Require(known.Commitment is not null, ActCode.Invalid, "The router has revealed its seed and must commit to the next one first.");
                Require(act.Seed is null || known.Commitment == known.Draw, ActCode.Invalid, OtherSeed);
                return act.Seed is null ? known : known with { Draw = act.Draw, Commitment = act.Draw };
        }
    }

    private static string CommitmentOf(string seed) => Convert.ToHexStringLower(SHA256.HashData(Convert.FromHexString(seed)));
}
