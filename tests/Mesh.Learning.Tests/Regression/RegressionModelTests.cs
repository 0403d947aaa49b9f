using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Tests.Regression;

public sealed class RegressionModelTests
{
    private static readonly Candidate[] Experts = [new("first", 1), new("second", -1), new("third")];
    private static readonly Question Sum = QuestionReader.Read("What is 17 + 25?", hasTools: false);

    [Fact]
    public void Without_lessons_it_is_neutral() => Assert.Equal(new Belief[3], Beliefs([], Sum));

    [Fact]
    public void Advice_allocates_nothing()
    {
        var (model, beliefs) = (new RegressionModel(Sums.Of(Thumbs("first", -1, 10))), new Belief[3]);
        model.Advise(Sum, Experts, beliefs);
        var before = GC.GetAllocatedBytesForCurrentThread();
        model.Advise(Sum, Experts, beliefs);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [Fact]
    public void A_few_thumbs_down_move_little_and_twenty_overrule_the_gate()
    {
        Assert.InRange(Beliefs(Thumbs("first", -1, 1), Sum)[0].Mean, -0.05, 0);
        Assert.InRange(Beliefs(Thumbs("first", -1, 5), Sum)[0].Mean, -2, 0);
        Assert.InRange(Beliefs(Thumbs("first", -1, 20), Sum)[0].Expected(), -Belief.MostNats, -3);
    }

    [Fact]
    public void Thumbs_on_one_kind_of_question_hardly_move_another() =>
        Assert.All(Beliefs(Thumbs("first", -1, 50), QuestionReader.Read("Continue the verse: In the beginning", hasTools: false)), b => Assert.InRange(b.Mean, -0.1, 0.1));

    [Fact]
    public void Where_all_get_only_thumbs_down_the_one_that_answers_most_is_not_pushed_aside() =>
        Assert.All(Beliefs([.. Thumbs("first", -1, 200), .. Thumbs("second", -1, 60)], Sum), belief => Assert.InRange(belief.Mean, -0.5, 0.5));

    [Fact]
    public void An_expert_without_lessons_is_tried_more_than_a_known_one()
    {
        var beliefs = Beliefs(Thumbs("first", 1, 50), Sum);
        Assert.True(beliefs[0].Mean > 1 && beliefs[2].Mean == 0 && beliefs[2].Spread > 2 * beliefs[0].Spread, string.Join(", ", beliefs));
    }

    [Fact]
    public void A_lesson_is_about_the_expert_with_the_largest_share()
    {
        var (expert, sums) = Assert.Single(Sums.Of(Thumbs("second", 1, 3)).Experts);
        Assert.Equal(("second", 3), (expert, sums.Weight));
    }

    [Fact]
    public async Task The_learner_says_what_its_lessons_summed_anew_say()
    {
        var (learner, kept) = (new RegressionLearner(), new List<Lesson>());
        var lessons = Thumbs("first", -1, 6);
        foreach (var lesson in lessons.Append(lessons[1] with { Reward = 1 }).Append(lessons[0] with { Answer = "late", At = lessons[0].At.AddDays(45) }))
        {
            kept.RemoveAll(lesson.Replaces);
            kept.Add(lesson);
            await learner.LearnAsync(lesson, default);
            Assert.Equal(Beliefs(kept, Sum), (await learner.AdviseAsync(Sum, Experts, default)).Beliefs);
        }
        await learner.ForgetAsync(kept, default);
        Assert.Equal(new Belief[3], (await learner.AdviseAsync(Sum, Experts, default)).Beliefs);
    }

    private static Belief[] Beliefs(IReadOnlyList<Lesson> lessons, Question question)
    {
        var beliefs = new Belief[Experts.Length];
        new RegressionModel(Sums.Of(lessons)).Advise(question, Experts, beliefs);
        return beliefs;
    }

    private static Lesson[] Thumbs(string expert, float reward, int count)
    {
        var decision = new Decision(LearningMethod.Regression, Sum, [.. Experts.Select(e => new Part(e.Expert, e.Prior, 0, default, 0, e.Expert == expert ? 0.6f : 0.2f))]);
        return [.. Enumerable.Range(0, count).Select(i => new Lesson($"{expert}-{i}", Lesson.Anybody, DateTimeOffset.UnixEpoch, reward, decision, 1))];
    }
}
