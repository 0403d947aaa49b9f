using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Ledger.Tree;

namespace Governance.Workflows.Audits;

/// <summary>Reports of one fleet's replicas that share an entry of the ledger. Not safe for concurrent use.</summary>
internal sealed class ReportBatch
{
    private const int MaxReports = 256;
    private readonly List<Hash> _leaves = [];
    private readonly OrderedDictionary<ExpertId, AuditFinding> _findings = [];

    /// <summary>The one report that found breaches, which the entry repeats; null: none did.</summary>
    public string? Evidence { get; private set; }

    public int Count => _leaves.Count;

    public Hash Root => MerkleTree.Root([.. _leaves]);

    public IReadOnlyList<AuditFinding> Findings => [.. _findings.Values];

    /// <summary>Set once it is to wait for no more reports.</summary>
    public TaskCompletionSource Due { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The id of its entry, once that is committed.</summary>
    public TaskCompletionSource<string> Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <returns>The report's index. Null: there is no room for it, which never holds for an empty batch.</returns>
    public int? TryAdd(SignedAct<ReplicaAudits> report)
    {
        var (findings, note) = (report.Act.Findings, report.Note.ToString());
        var hasBreach = findings.Any(finding => finding.Breach);
        if (Count == MaxReports || (hasBreach && Evidence is not null)
            || _findings.Keys.Union(findings.Select(finding => finding.Expert)).Count() > AuditReport.MostFindings)
            return null;
        foreach (var finding in findings)
            _findings[finding.Expert] = _findings.TryGetValue(finding.Expert, out var known) ? Sum(known, finding) : finding;
        if (hasBreach)
            Evidence = note;
        _leaves.Add(MerkleTree.Leaf(Encoding.UTF8.GetBytes(note)));
        return Count - 1;
    }

    public string[] PathOf(int index) =>
        [.. MerkleTree.InclusionPath(index, Count).Select(part => MerkleTree.Root([.. _leaves[(int)part.Start..(int)part.End]]).Base64)];

    private static AuditFinding Sum(AuditFinding a, AuditFinding b) => new(
        a.Expert, int.CreateSaturating((long)a.Sessions + b.Sessions), long.CreateSaturating((Int128)a.Positions + b.Positions), a.Breach || b.Breach);
}
