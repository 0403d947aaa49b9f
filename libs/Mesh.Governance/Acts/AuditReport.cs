using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Experts;

namespace Mesh.Governance.Acts;

/// <summary>What a router tells of the answers that it got since its last report. It is signed by the router and changes nothing but for a breach, which a quarantine may follow from.</summary>
/// <param name="Router">The name of the node or the fleet.</param>
/// <param name="Created">Unix time in milliseconds; every report of a router has a later one.</param>
/// <param name="Heads">How many notes it is about: what workers signed at the end of sessions, and what the router signed of answers.</param>
/// <param name="Root">Root of the Merkle tree (RFC 6962) over those notes, 64 lower hex digits.</param>
/// <param name="Draw">SHA-256 of the secret seed that says from now on which sessions are audited.</param>
/// <param name="Findings">What audits have shown, at most <see cref="MostFindings"/>.</param>
/// <param name="Seed">The seed that held until now, 64 lower hex digits: whoever has it can check who was audited.</param>
/// <param name="Governance">
/// Of a fleet's report: the governance node that signs it. Its notes are then <see cref="ReplicaAudits"/>s, whose findings it sums up. Format 24.
/// </param>
public sealed record AuditReport(
    string Mesh, string Router, long Created, int Heads, string Root, string Draw, IReadOnlyList<AuditFinding> Findings, string? Seed = null,
    string? Governance = null) : IAct<AuditReport>
{
    public const int MostFindings = 64;

    static string IAct<AuditReport>.Kind => "audit-report";

    static JsonTypeInfo<AuditReport> IAct<AuditReport>.Json => GovernanceJson.Default.AuditReport;

    void IAct<AuditReport>.Check()
    {
        SignedAct.CheckTime<AuditReport>(Created / 1000);
        SignedAct.Require<AuditReport>(Heads >= 0, "the number of notes cannot be negative.");
        SignedAct.CheckHash<AuditReport>(Root);
        SignedAct.CheckHash<AuditReport>(Draw);
        if (Seed is not null)
            SignedAct.CheckHash<AuditReport>(Seed);
        SignedAct.Require<AuditReport>(Findings.Count <= MostFindings, $"it can have at most {MostFindings} findings.");
        SignedAct.Require<AuditReport>(Findings.All(f => f.Sessions > 0 && f.Positions >= 0), "a finding must cover at least one session.");
    }

    public bool Equals(AuditReport? other) => other is not null &&
        (Mesh, Router, Created, Heads, Root, Draw, Seed) == (other.Mesh, other.Router, other.Created, other.Heads, other.Root, other.Draw, other.Seed)
        && Governance == other.Governance && Findings.SequenceEqual(other.Findings);

    public override int GetHashCode() => HashCode.Combine(Router, Created);
}

/// <summary>What the audits of one expert have shown since the last report.</summary>
/// <param name="Sessions">Audited ones.</param>
/// <param name="Positions">Answers that were compared with an equal model's.</param>
/// <param name="Breach">It answered otherwise than the model that it declares.</param>
public sealed record AuditFinding(ExpertId Expert, int Sessions, long Positions, bool Breach);
