using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;

namespace Mesh.Features.Audits;

/// <summary>Findings that the ledger does not have yet, summed up for each replica. A report takes only some, so they take turns. Not safe for concurrent use.</summary>
public sealed class UntoldFindings
{
    private readonly OrderedDictionary<ExpertId, AuditFinding> _findings = [];

    public bool IsEmpty => _findings.Count == 0;

    public bool HasBreach => _findings.Values.Any(finding => finding.Breach);

    public void Add(AuditFinding finding) => _findings[finding.Expert] = _findings.TryGetValue(finding.Expert, out var known)
        ? new(finding.Expert, known.Sessions + finding.Sessions, known.Positions + finding.Positions, known.Breach || finding.Breach)
        : finding;

    /// <summary>Breaches, then those that have waited longest.</summary>
    public AuditFinding[] Next() => [.. _findings.Values.OrderByDescending(finding => finding.Breach).Take(AuditReport.MostFindings)];

    /// <summary>What was added to one of them meanwhile goes to the end of the line.</summary>
    public void OnTold(IEnumerable<AuditFinding> findings)
    {
        foreach (var told in findings)
            if (_findings.Remove(told.Expert, out var now) && now != told)
                Add(new(told.Expert, now.Sessions - told.Sessions, now.Positions - told.Positions, now.Breach && !told.Breach));
    }
}
