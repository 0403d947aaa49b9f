using Mesh.Contracts.Experts;

namespace Mesh.Features.Audits;

/// <param name="Expert">The name of the replica.</param>
/// <param name="Verdict"><c>honest</c>, <c>undecided</c> or <c>breach</c>.</param>
/// <param name="Sessions">Audited ones.</param>
/// <param name="Passed">Audits passed since it was last found wrong.</param>
/// <param name="Positions">Answers that were compared with an equal model's.</param>
/// <param name="Share">Of its sessions that are audited now.</param>
public sealed record AuditView(string Expert, string Verdict, int Sessions, int Passed, long Positions, double Share)
{
    public static AuditView Of(ExpertId expert, ExpertAudits audits, AuditStore store) =>
        new(expert.Value, audits.Test.Verdict.ToString().ToLowerInvariant(), audits.Sessions, audits.Passed, audits.Test.Distributions.Positions, store.ShareOf(expert));
}
