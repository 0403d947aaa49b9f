using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Mesh.Governance.Acts;

namespace Router.Api.Tests.Features.Audits;

public sealed class UntoldFindingsTests
{
    [Fact]
    public void Breaches_go_first_and_all_others_get_their_turn_with_each_session_told_once()
    {
        var (findings, told) = (new UntoldFindings(), new List<AuditFinding>());
        ExpertId[] replicas = [.. Enumerable.Range(0, 4 * AuditReport.MostFindings - 1).Select(i => ExpertId.Parse($"machine-{i}"))];
        AuditAll();
        findings.Add(new(ExpertId.Parse("liar"), 1, 10, true));
        for (var report = 0; report < 4; report++)
            Report(meanwhile: AuditAll);
        Assert.Equal("liar", told[0].Expert.Value);
        Assert.Equal(replicas, told.Skip(1).Select(finding => finding.Expert));
        while (!findings.IsEmpty)
            Report(meanwhile: null);
        Assert.Equal(5 * replicas.Length + 1, told.Sum(finding => finding.Sessions));

        void AuditAll() => Array.ForEach(replicas, replica => findings.Add(new(replica, 1, 10, false)));

        void Report(Action? meanwhile)
        {
            var next = findings.Next();
            meanwhile?.Invoke();
            findings.OnTold(next);
            told.AddRange(next);
        }
    }
}
