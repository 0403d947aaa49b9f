using Governance.Workflows.Deployment;
using Mesh.Governance.Canaries;
using Mesh.Governance.Configurations;

namespace Governance.Workflows.Tests.Deployment;

public sealed class ProbeTests
{
    [Theory]
    [InlineData(0.5, 500)]
    [InlineData(0.25, 250)]
    [InlineData(0.01, 10)]
    public void The_candidate_gets_its_share_and_the_same_questions_in_the_same_order(double share, int expected)
    {
        var canary = Canary(share);
        var sides = Probes(canary, 0, 1000).ToLookup(p => canary.Takes(p.Session), p => p.Prompt);
        Assert.Equal(expected, sides[true].Count());
        Assert.Equal(sides[false].Take(expected), sides[true]);
        Assert.Equal(6, sides[true].Distinct().Count());
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(1 - 1e-12, true)]
    [InlineData(1e-12, false)]
    public void A_side_that_takes_no_session_gets_no_probe(double share, bool isCandidate)
    {
        var canary = Canary(share);
        Assert.All(Probes(canary, 0, 3), p => Assert.Equal(isCandidate, canary.Takes(p.Session)));
    }

    /// <summary>The mesh is sure of sums and unsure of everything else. Users ask sums meanwhile, and the judge looks after every probe.</summary>
    [Fact]
    public void A_change_that_does_nothing_is_not_undone_because_questions_differ()
    {
        const int sessions = 6;
        var random = new Random(3);
        for (var proposal = 0; proposal < 2000; proposal++)
        {
            var canary = Canary(0.5, proposal);
            var report = new CanaryReport(canary.Proposal, ArmReport.Empty, ArmReport.Empty);
            foreach (var probe in Probes(canary, random.Next(100), 20))
            {
                report = With(report, canary.Takes(probe.Session), probe.Prompt.StartsWith("What is", StringComparison.Ordinal) ? -0.03 : -probe.Prompt.Length / 12.0);
                report = With(report, random.Next(2) == 0, -0.03);
                Assert.NotEqual(Verdict.Fail, CanaryJudge.Judge(report, sessions, isLast: false).Verdict);
            }
        }
    }

    private static CanarySettings Canary(double share, int proposal = 0) => new(share, $"{proposal:x64}", new());

    private static IEnumerable<Probe> Probes(CanarySettings canary, int first, int count) => Enumerable.Range(first, count).Select(sent => Probe.After(sent, canary));

    private static CanaryReport With(CanaryReport report, bool isCandidate, double own) =>
        isCandidate ? report with { Candidate = With(report.Candidate, own) } : report with { Control = With(report.Control, own) };

    private static ArmReport With(ArmReport arm, double own) => arm with { Sessions = arm.Sessions + 1, Own = arm.Own.With(own) };
}
