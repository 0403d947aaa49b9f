using Mesh.Contracts.Experts;

namespace Mesh.Governance.Acts;

public enum SeedEvent
{
    /// <summary>The router cannot reveal the seed that it committed to. The value commits to a new one.</summary>
    Lost,
    /// <summary>The value is the seed that held until now.</summary>
    Revealed,
    /// <summary>The value commits to the seed after a revealed one.</summary>
    Next,
}

/// <summary>
/// How a router that has lost a seed commits to seeds and reveals them from then on. The ledger accepts no other <see cref="AuditReport.Draw"/> than that of the lost seed.
/// So it is written as a report about no notes: its root is the value, and its only finding names the event.
/// </summary>
/// <param name="Value">64 lower hex digits.</param>
public sealed record SeedReport(SeedEvent Event, string Value)
{
    /// <summary>Null for a report about answers.</summary>
    public static SeedReport? In(AuditReport report) => report is { Heads: 0, Seed: null, Findings: [var only] } && report.Root != Ledger.Tree.MerkleTree.Empty.Hex
        ? Enum.GetValues<SeedEvent>().Where(known => FindingOf(known) == only).Select(known => new SeedReport(known, report.Root)).FirstOrDefault()
        : null;

    /// <param name="draw">That of the router's last report.</param>
    public AuditReport ToReport(string mesh, string router, long created, string draw) => new(mesh, router, created, 0, Value, draw, [FindingOf(Event)]);

    private static AuditFinding FindingOf(SeedEvent what) => new(ExpertId.Parse(what switch
    {
        SeedEvent.Lost => "audit-seed-lost",
        SeedEvent.Revealed => "audit-seed-revealed",
        _ => "audit-seed-next",
    }), 1, 0, Breach: false);
}
