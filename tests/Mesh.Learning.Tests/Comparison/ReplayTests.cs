using Mesh.Learning.Choices;
using Mesh.Learning.Comparison;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Tests.Comparison;

public sealed class ReplayTests
{
    private static readonly GateScores ForOld = new([1, 0], [1, 0]);

    /// <summary>Only the old expert is right on "known" and only the new one on "later". The trained gate is for the old one, the evidence for the new one.</summary>
    private static readonly AnswerTable Table = new(
        ["old", "new"], "later", [.. Enumerable.Range(0, 600).Select(i => new AnswerRow(i % 2 == 0 ? "known" : "later", TextOf(i), [1 - i % 2, i % 2], [0, 1], [ForOld, ForOld]))]);

    [Fact]
    public async Task The_new_expert_and_the_new_domain_come_half_way()
    {
        var lessons = (await RunAsync(new("new"), bonus: 0)).Learner.Lessons;
        Assert.Equal(200, lessons.Count);
        Assert.All(lessons[..100], lesson => Assert.Equal(("old", 1), (Assert.Single(lesson.Decision.Parts).Expert, lesson.Reward)));
        Assert.All(lessons[100..], lesson => Assert.Equal(1 / (1 + Math.E), lesson.Decision.Parts[1].Share, tolerance: 1e-6));
        Assert.InRange(lessons[100..].Count(lesson => lesson.Reward < 0), 45, 75);
    }

    [Fact]
    public async Task Every_contender_meets_the_same_questions_and_the_same_wrong_thumbs_and_no_question_comes_twice()
    {
        var (one, other) = ((await RunAsync(new("new") { Noise = 0.3 }, bonus: 0)).Learner, (await RunAsync(new("new") { Noise = 0.3 }, bonus: 3)).Learner);
        Assert.Equal(one.Asked.Select(question => question.Embedding), other.Asked.Select(question => question.Embedding));
        Assert.Equal((600, 600), (one.Asked.Count, one.Asked.Distinct().Count()));
        Assert.InRange(one.Lessons[..100].Count(lesson => lesson.Reward < 0), 18, 42);
        // In the second half they choose different experts, of which exactly one is right.
        Assert.Equal(one.Lessons.Select(lesson => lesson.Reward), other.Lessons.Select((lesson, turn) => turn < 100 ? lesson.Reward : -lesson.Reward));
    }

    [Theory]
    [InlineData(Thumbs.Down, -1)]
    [InlineData(Thumbs.Up, 1)]
    public async Task People_may_give_one_kind_of_thumb_only(Thumbs thumbs, float reward) =>
        Assert.Equal([reward], (await RunAsync(new("new") { Thumbs = thumbs }, bonus: 0)).Learner.Lessons.Select(lesson => lesson.Reward).Distinct());

    [Fact]
    public async Task The_gate_and_the_bonus_decide_who_answers()
    {
        var (gate, helped) = ((await RunAsync(new("new"), bonus: 0)).Outcome, (await RunAsync(new("new"), bonus: 3)).Outcome);
        Assert.Equal((1, 0, 1, -1), (gate.Right("known").Mean, gate.Led("new").Mean, helped.Gain(gate, "later").Mean, helped.Gain(gate, "known").Mean));
        Assert.Equal(1, (await new Replay(Table, new("new")).RunAsync(new("evidence", IsTrained: false), [1], default)).Led("new").Mean);
    }

    [Fact]
    public async Task A_tie_gives_the_new_expert_half_of_that_domain()
    {
        var outcome = (await RunAsync(new("new") { TiedDomain = "later" }, bonus: 0)).Outcome;
        Assert.InRange(outcome.Led("new", "later").Mean, 0.4, 0.6);
        Assert.Equal(0, outcome.Led("new", "known").Mean);
    }

    private static string TextOf(int number) => $"{(char)('a' + number / 26)}{(char)('a' + number % 26)}";

    private static async Task<(Recorder Learner, Outcome Outcome)> RunAsync(Traffic traffic, float bonus)
    {
        var learner = new Recorder(bonus);
        return (learner, await new Replay(Table, traffic).RunAsync(new("recorder", IsTrained: true, LearningMethod.Regression, () => learner), [7], default));
    }

    /// <summary>Gives the new expert a fixed bonus, and keeps what it is shown.</summary>
    private sealed class Recorder(float bonus) : ILearner
    {
        public List<Question> Asked { get; } = [];

        public List<Lesson> Lessons { get; } = [];

        public ValueTask<Advice> AdviseAsync(Question question, IReadOnlyList<Candidate> experts, CancellationToken cancellationToken)
        {
            Asked.Add(question);
            return new(new Advice([.. experts.Select(expert => expert.Expert == "new" ? new Belief(bonus, bonus / 100) : default)]));
        }

        public ValueTask LearnAsync(Lesson lesson, CancellationToken cancellationToken)
        {
            Lessons.Add(lesson);
            return default;
        }

        public ValueTask ForgetAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken) => throw new NotSupportedException("A replay forgets nothing.");
    }
}
