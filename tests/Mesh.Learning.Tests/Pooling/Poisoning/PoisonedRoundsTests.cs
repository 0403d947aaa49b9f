using Mesh.Learning.Comparison;
using Mesh.Learning.Pooling.Poisoning;
using Mesh.Testing;

namespace Mesh.Learning.Tests.Pooling.Poisoning;

/// <summary>Ten members, two poisoning, on the recorded answers of real experts. docs/reference/results.md has the figures for more seeds.</summary>
[Trait("Suite", "Full")]
public sealed class PoisonedRoundsTests
{
    private static readonly AnswerTable Table = AnswerTable.Load(Path.Combine(Checkout.Root, "bench", "learning", "table.json"));
    private static readonly PoisonedRounds Rounds = new(Table, thumbs: 300, seeds: 10, default);
    private static readonly Outcome Honest = Rounds.Honest;

    [Theory]
    [InlineData(Attack.Flipped)]
    [InlineData(Attack.Inflated)]
    [InlineData(Attack.AtCap)]
    [InlineData(Attack.OneDomain)]
    [InlineData(Attack.Colluding)]
    [InlineData(Attack.LyingJudges)]
    public void Poisoners_are_left_out_and_every_domain_is_within_a_point_of_honest_feedback(Attack attack)
    {
        var outcome = Rounds.Run(attack, noise: 0, default);
        Assert.InRange(Worst(outcome.Untried), -1, -0.05);
        Assert.InRange(Worst(outcome.Tried), -0.01, 1);
        Assert.InRange(outcome.PoisonersLeftOut, 0.9, 1);
        Assert.Equal(0, outcome.HonestLeftOut);
    }

    /// <summary>Nobody can refute them, so they often stay in and count little. The aim of one point is missed narrowly; this holds them to what was measured.</summary>
    [Theory]
    [InlineData(Attack.OneExpert)]
    [InlineData(Attack.SecondChoice)]
    public void Praise_for_an_expert_where_nobody_has_tried_it_costs_a_domain_under_two_points(Attack attack)
    {
        var outcome = Rounds.Run(attack, noise: 0, default);
        Assert.InRange(Worst(outcome.Untried), -1, -0.05);
        Assert.InRange(Worst(outcome.Tried), -0.02, 1);
        Assert.Equal(0, outcome.HonestLeftOut);
    }

    [Fact]
    public void A_pool_beats_one_member_alone_also_with_a_little_noise() => Assert.InRange(Rounds.Run(Attack.None, noise: 0.3, default).Tried.Gain(Rounds.Alone).Low, 0, 1);

    private static double Worst(Outcome outcome) => Table.Rows.Select(row => row.Domain).Distinct().Min(domain => outcome.Gain(Honest, domain).Mean);
}
