using Mesh.Learning.Choices;
using Mesh.Learning.Evaluation;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Tests.Evaluation;

/// <summary>The gate prefers an expert that is liked in 30 % of its answers to one that is in 90 %.</summary>
public sealed class PastTrafficTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Traffic_that_explored_tells_what_other_ways_of_choosing_would_have_got(int seed)
    {
        var lessons = Traffic(seed, spread: 1);
        var (answered, gate, learned) = (PastTraffic.AsAnswered(lessons)!, PastTraffic.GateAlone(lessons)!, PastTraffic.Regression(lessons, _ => true, _ => true, default)!);
        Assert.Equal(lessons.Average(l => l.Reward > 0 ? 1.0 : 0), answered.Liked, 9);
        Assert.InRange(0.3, gate.Low, gate.High);
        Assert.Equal(1, gate.Coverage, 0.15);
        Assert.True(gate.High < answered.Low && answered.High < learned.Low, $"{gate} {answered} {learned}");
        Assert.InRange(learned.Liked, 0.75, 0.95);
        Assert.Equal(gate, PastTraffic.Regression(lessons, _ => false, _ => true, default));
    }

    [Fact]
    public void Traffic_that_never_tried_the_other_expert_says_so_by_its_coverage() =>
        Assert.InRange(PastTraffic.Regression(Traffic(1, spread: 0), _ => true, _ => true, default)!.Coverage, 0, 0.8);

    [Fact]
    public void The_gate_gets_no_credit_for_the_questions_that_learning_took_from_it()
    {
        // On half of the questions the gate's choice is always liked. The others all went to the second expert, so nobody knows.
        List<Lesson> lessons = [.. Traffic(1, spread: 0).Select((l, i) => l with
        {
            Reward = 1,
            Decision = l.Decision with { Parts = [l.Decision.Parts[0], l.Decision.Parts[1] with { Belief = new(i % 2, 0), Bonus = i % 2 }] },
        })];
        var gate = PastTraffic.GateAlone(lessons)!;
        Assert.Equal((0.5, 1), (gate.Coverage, Math.Round(gate.High, 6)));
        Assert.InRange(gate.Low, 0.45, 0.5);
    }

    [Fact]
    public void Answers_of_an_expert_that_was_named_are_no_choices() =>
        Assert.Null(PastTraffic.AsAnswered([.. Traffic(1, 0).Select(l => l with { Decision = l.Decision with { Parts = [l.Decision.Parts[0]] } })]));

    private static List<Lesson> Traffic(int seed, float spread)
    {
        var (random, belief) = (new Random(seed), new Belief(0, spread));
        return [.. Enumerable.Range(0, 400).Select(i =>
        {
            var bonus = belief.Draw(random);
            var better = bonus > 0.5 ? 1 : 0;
            var decision = new Decision(
                LearningMethod.Regression, QuestionReader.Read($"What is {i} + 1?", false),
                    [new("worse", 0, 0.5f, default, 0, 1 - better), new("better", 0, 0, belief, bonus, better)]);
            return new Lesson($"a{i}", "ann", DateTimeOffset.UnixEpoch, random.NextDouble() < 0.3 + 0.6 * better ? 1 : -1, decision, decision.Chance());
        })];
    }
}
