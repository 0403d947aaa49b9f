using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Pooling;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Tests.Regression;

/// <summary>All questions have the same words. Their states share a large direction, and differ a little by subject.</summary>
public sealed class ReaderStateTests
{
    private const int Width = 96;

    private static readonly Candidate[] Experts = [new("first"), new("second")];
    private static readonly Question Unread = QuestionReader.Read("What is it?", hasTools: false);

    /// <summary>The first is liked on subject 0 and disliked on subject 1.</summary>
    private static readonly Lesson[] BySubject = Rated(80, i => Read(i % 2, i), i => i % 2 == 0 ? 1 : -1);

    [Fact]
    public void States_tell_apart_what_words_cannot()
    {
        Assert.InRange(Beliefs(BySubject, Read(0, 1000))[0].Mean, 1, 10);
        Assert.InRange(Beliefs(BySubject, Read(1, 1001))[0].Mean, -20, -3);
        Assert.InRange(Beliefs(BySubject, Unread)[0].Mean, -0.1, 0.1);
    }

    [Fact]
    public void Ratings_without_a_state_of_its_reader_count_for_a_question_as_they_do_by_words()
    {
        var old = Rated(30, _ => Unread, _ => -1);
        Assert.Equal(-Belief.MostNats, ByWords(old)[0].Expected());
        Assert.Equal(ByWords(old), Beliefs(old, Read(0, 1)));
        Assert.Equal(ByWords(old), Beliefs(Rated(30, i => Read(i % 2, i, "other"), _ => -1), Read(0, 1)));
        Assert.Equal(ByWords(old), Beliefs(Rated(30, i => Read(i % 2, i, width: 2 * Width), _ => -1), Read(0, 1)));
    }

    [Fact]
    public void Ratings_with_a_state_count_for_a_question_without_one() => Assert.Equal(ByWords(BySubject[1..]), Beliefs(BySubject[1..], Unread));

    [Fact]
    public void Old_ratings_and_other_members_go_on_counting_beside_ratings_with_states()
    {
        var old = Rated(60, _ => Unread, _ => -1, "second");
        Assert.InRange(Beliefs(BySubject, Read(0, 1000))[1].Mean, -0.1, 0.1);
        Assert.Equal(-Belief.MostNats, Beliefs([.. old, .. BySubject], Read(0, 1000))[1].Expected());
        Assert.Equal(Beliefs([.. old, .. BySubject], Read(0, 1000)), Beliefs(BySubject, Read(0, 1000), Sums.Of(old)));
    }

    [Fact]
    public void Many_ratings_outweigh_few_whichever_have_states()
    {
        Assert.InRange(Beliefs([.. Rated(20, _ => Unread, _ => -1), .. Rated(400, i => Read(i % 2, i), _ => 1)], Read(0, 1000))[0].Mean, 1, 10);
        Assert.InRange(Beliefs([.. Rated(400, _ => Unread, _ => 1), .. Rated(20, i => Read(i % 2, i), _ => -1)], Read(0, 1000))[0].Mean, 1, 10);
    }

    [Fact]
    public void Ratings_of_one_question_again_and_again_overrule_the_gate_there_and_hardly_move_another()
    {
        var lessons = Rated(30, _ => Read(0, 1), _ => -1);
        Assert.InRange(Beliefs(lessons, Read(0, 1))[0].Expected(), -Belief.MostNats, -3);
        var verse = QuestionReader.Read("Continue the verse: In the beginning", hasTools: false) with { State = Read(1, 2).State };
        Assert.InRange(Beliefs(lessons, verse)[0].Mean, -0.1, 0.1);
    }

    [Fact]
    public async Task A_forgotten_state_leaves_no_trace()
    {
        var (learner, gone) = (new RegressionLearner(), Rated(10, i => Read(2, i), _ => -1, "second"));
        foreach (var lesson in gone.Concat(BySubject))
            await learner.LearnAsync(lesson, default);
        Assert.NotEqual(Beliefs(BySubject, Read(0, 1000)), (await learner.AdviseAsync(Read(0, 1000), Experts, default)).Beliefs);
        await learner.ForgetAsync(gone, default);
        Assert.Equal(Beliefs(BySubject, Read(0, 1000)), (await learner.AdviseAsync(Read(0, 1000), Experts, default)).Beliefs);
    }

    [Fact]
    public void Shared_sums_say_nothing_of_states() => Assert.Equal(Contribution.Of(Rated(80, _ => Unread, i => i % 2 == 0 ? 1 : -1)), Contribution.Of(BySubject));

    [Fact]
    public void A_damaged_state_counts_as_none()
    {
        var damaged = Unread with { State = new("reader", Width, [1, 2, 3]) };
        Assert.Equal(ByWords(BySubject), Beliefs(BySubject, damaged));
        Assert.Equal(ByWords(BySubject), Beliefs(Rated(80, _ => damaged, i => i % 2 == 0 ? 1 : -1), Read(0, 1)));
        Assert.All((float[][])[[], [0, 0], [1, float.NaN], [float.PositiveInfinity]], values => Assert.Null(StateSketch.Of(new("reader", values))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(8192)]
    public void A_state_of_any_width_takes_the_same_room(int width) => Assert.Equal(StateSketch.Size, Read(0, 1, width: width).State!.Values.Length);

    [Fact]
    public void The_projection_is_that_of_format_6() =>
        Assert.Equal("8112817feeee7fee", Convert.ToHexStringLower(StateSketch.Of(new("reader", new[] { 0.8f, -0.6f }))!.Values[60..68]));

    [Fact]
    public void Advice_with_a_state_allocates_nothing()
    {
        var (model, question, beliefs) = (RegressionModel.Of(BySubject), Read(0, 1), new Belief[2]);
        model.Advise(question, Experts, beliefs);
        var before = GC.GetAllocatedBytesForCurrentThread();
        model.Advise(question, Experts, beliefs);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static Question Read(int subject, int seed, string reader = "reader", int width = Width)
    {
        var random = new Random(seed);
        float[] values = [.. Enumerable.Range(0, width).Select(i => 1 + (i % 3 == subject ? 0.3f : 0) + 0.1f * random.NextSingle())];
        return Unread with { State = StateSketch.Of(new(reader, values)) };
    }

    private static Lesson[] Rated(int count, Func<int, Question> question, Func<int, float> reward, string expert = "first") =>
    [
        .. Enumerable.Range(0, count).Select(i => new Lesson(
            $"{expert}-{i}", Lesson.Anybody, DateTimeOffset.UnixEpoch, reward(i), new(LearningMethod.Regression, question(i), [new(expert, 0, 0, default, 0, 1)]), 1)),
    ];

    private static Belief[] Beliefs(IReadOnlyList<Lesson> lessons, Question question, Sums? shared = null) => Beliefs(RegressionModel.Of(lessons, shared), question);

    private static Belief[] ByWords(IReadOnlyList<Lesson> lessons) => Beliefs(new RegressionModel(Sums.Of(lessons)), Unread);

    private static Belief[] Beliefs(RegressionModel model, Question question)
    {
        var beliefs = new Belief[Experts.Length];
        model.Advise(question, Experts, beliefs);
        return beliefs;
    }
}
