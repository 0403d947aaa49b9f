using System.Text.Json;
using Mesh.Governance.Canaries;
using Mesh.Statistics;
using Xunit.Abstractions;

namespace Mesh.Governance.Tests.Canaries;

public sealed class PairedJudgeTests(ITestOutputHelper output)
{
    private const int Sessions = 30, Canaries = 1000;

    /// <summary>Nats a token: how much questions differ, and how much one question differs between the sides.</summary>
    private const double QuestionSpread = 0.5, SideSpread = 0.1;

    [Fact, Trait("Suite", "Full")]
    public void Pairs_find_a_small_harm_that_the_differences_between_questions_hide()
    {
        var (paired, unpaired) = Failures(harm: 0.15, SideSpread);
        Assert.InRange(paired, 0.95 * Canaries, Canaries);
        Assert.InRange(unpaired, 0, 0.25 * Canaries);
    }

    /// <summary>In the second case the change moves single questions as much as questions differ anyway.</summary>
    [Theory, Trait("Suite", "Full")]
    [InlineData(SideSpread)]
    [InlineData(QuestionSpread)]
    public void Pairs_fail_a_harmless_change_no_more_often(double sideSpread)
    {
        var (paired, unpaired) = Failures(harm: 0, sideSpread);
        Assert.InRange(paired, 0, unpaired);
    }

    [Fact]
    public void Enough_pairs_overrule_sides_that_only_got_different_questions()
    {
        var report = new CanaryReport("p", Arm(Same(Sessions, -1)), Arm(Same(Sessions, -2)));
        Assert.Equal(Verdict.Fail, Judge(report with { Pairs = new(Same(7, 0), default) }).Verdict);
        Assert.EndsWith("on the same 8 questions they differ by 0 nats", Judge(report with { Pairs = new(Same(8, 0), default) }).Reason);
    }

    [Fact]
    public void A_certain_drop_fails_only_beyond_the_margin()
    {
        Assert.Equal(Verdict.Pass, Judge(Alike(new(Same(Sessions, -0.24), Same(Sessions, -0.04)))).Verdict);
        Assert.Equal(Verdict.Fail, Judge(Alike(new(Same(Sessions, -0.26), Same(Sessions, 0)))).Verdict);
        Assert.Equal(
            new(Verdict.Fail, "log probability of the prompts' tokens: 0.06 nats lower on the same 30 questions, at least 0.06"),
            Judge(Alike(new(Same(Sessions, 0), Same(Sessions, -0.06)))));
    }

    [Fact]
    public void A_pass_waits_for_the_pairs_that_are_under_way_until_there_are_enough_or_the_time_is_up()
    {
        var behind = Alike(new(Same(3, 0), default, Waiting: 5));
        Assert.Equal(Verdict.Wait, Judge(behind).Verdict);
        Assert.Equal(Verdict.Pass, CanaryJudge.Judge(behind, Sessions, isLast: true).Verdict);
        Assert.Equal(Verdict.Pass, Judge(Alike(new(Same(3, 0), default))).Verdict);
        Assert.Equal(Verdict.Pass, Judge(Alike(new(Same(Sessions, 0), default, Waiting: 5))).Verdict);
    }

    [Fact]
    public void Pairs_add_up_over_routers_unless_one_has_none()
    {
        var (newer, json) = (Alike(new(Same(4, -1), Same(2, 0), 1)), JsonSerializer.Serialize(Alike(null)));
        Assert.Equal(new(Same(8, -1), Same(4, 0), 2), (newer + newer).Pairs);
        Assert.DoesNotContain("Pairs", json);
        var sum = newer + JsonSerializer.Deserialize<CanaryReport>(json)!;
        Assert.Equal((null, Verdict.Pass), (sum.Pairs, Judge(sum).Verdict));
    }

    private static Judgement Judge(CanaryReport report) => CanaryJudge.Judge(report, Sessions, isLast: false);

    private static CanaryReport Alike(PairReport? pairs) => new("p", Arm(Same(Sessions, -1)), Arm(Same(Sessions, -1))) { Pairs = pairs };

    private static ArmReport Arm(Moments own) => ArmReport.Empty with { Sessions = own.Count, Own = own };

    private static ArmReport Predicting(Moments prompts) => Arm(Same((int)prompts.Count, -1)) with { Prompt = prompts };

    private static Moments Same(int count, double value) => new(count, count * value, count * value * value);

    /// <summary>Both judges see the same sessions, and look after each one, as governance does.</summary>
    private (int Paired, int Unpaired) Failures(double harm, double sideSpread)
    {
        var (random, paired, unpaired) = (new Random(51), 0, 0);
        for (var canary = 0; canary < Canaries; canary++)
        {
            var (withPairs, without) = (false, false);
            Moments control = default, candidate = default, differences = default;
            for (var session = 0; session < Sessions; session++)
            {
                var difference = sideSpread * random.NextNormal() - harm;
                control = control.With(QuestionSpread * random.NextNormal() - 2);
                candidate = candidate.With(QuestionSpread * random.NextNormal() - 2 + difference);
                differences = differences.With(difference);
                var report = new CanaryReport("p", Predicting(control), Predicting(candidate));
                without |= Judge(report).Verdict == Verdict.Fail;
                withPairs |= Judge(report with { Pairs = new(default, differences) }).Verdict == Verdict.Fail;
            }
            (paired, unpaired) = (paired + (withPairs ? 1 : 0), unpaired + (without ? 1 : 0));
        }
        output.WriteLine($"Of {Canaries} canaries with a harm of {harm} and a spread of {sideSpread}, {paired} failed with pairs and {unpaired} without.");
        return (paired, unpaired);
    }
}
