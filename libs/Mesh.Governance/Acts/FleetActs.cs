using System.Text.Json.Serialization.Metadata;

namespace Mesh.Governance.Acts;

/// <summary>
/// What one replica of a router fleet tells governance of its answers, signed with the fleet's key. It says nothing of seeds,
/// and has no entry of its own: governance puts several into one <see cref="AuditReport"/>.
/// </summary>
/// <param name="Router">The fleet's name.</param>
/// <param name="Created">Unix time in milliseconds.</param>
/// <param name="Heads">As in an <see cref="AuditReport"/>, and so are the root and the findings.</param>
/// <param name="Urgent">An answer or a quarantine waits for it, so it waits for no other replica's.</param>
public sealed record ReplicaAudits(
    string Mesh, string Router, string Replica, long Created, int Heads, string Root, IReadOnlyList<AuditFinding> Findings, bool Urgent)
    : IAct<ReplicaAudits>
{
    static string IAct<ReplicaAudits>.Kind => "replica-audits";

    static JsonTypeInfo<ReplicaAudits> IAct<ReplicaAudits>.Json => GovernanceJson.Default.ReplicaAudits;

    void IAct<ReplicaAudits>.Check()
    {
        SignedAct.Require<ReplicaAudits>(Replica.Length is > 0 and <= 64, "the replica's name must have 1 to 64 characters.");
        SignedAct.CheckTime<ReplicaAudits>(Created / 1000);
        SignedAct.Require<ReplicaAudits>(Heads >= 0, "the number of notes cannot be negative.");
        SignedAct.CheckHash<ReplicaAudits>(Root);
        SignedAct.Require<ReplicaAudits>(Findings.Count <= AuditReport.MostFindings, $"it can have at most {AuditReport.MostFindings} findings.");
        SignedAct.Require<ReplicaAudits>(Findings.All(f => f is { Sessions: > 0, Positions: >= 0 }), "a finding must cover at least one session.");
    }
}

/// <summary>Where the ledger has a <see cref="ReplicaAudits"/>.</summary>
/// <param name="Entry">The id of the batch's entry.</param>
/// <param name="Index">Of the report in the batch's tree.</param>
/// <param name="Path">Hashes from it up to the root, in base64.</param>
public sealed record BatchPlace(string Entry, long Index, IReadOnlyList<string> Path);

/// <summary>
/// A replica asks for its fleet's audit seed. A report cannot serve for that: receipts and the ledger show it, so anybody could send it again.
/// </summary>
/// <param name="Router">The fleet's name.</param>
/// <param name="Created">Unix time in seconds.</param>
public sealed record SeedRequest(string Mesh, string Router, long Created) : IAct<SeedRequest>
{
    static string IAct<SeedRequest>.Kind => "seed-request";

    static JsonTypeInfo<SeedRequest> IAct<SeedRequest>.Json => GovernanceJson.Default.SeedRequest;

    void IAct<SeedRequest>.Check() => SignedAct.CheckTime<SeedRequest>(Created);
}

/// <param name="Seed">32 secret bytes.</param>
/// <param name="Seconds">How long it may be used. After that it becomes public.</param>
public sealed record FleetSeed(byte[] Seed, int Seconds);
