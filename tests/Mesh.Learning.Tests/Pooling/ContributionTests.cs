using Mesh.Learning.Lessons;
using Mesh.Learning.Pooling;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;
using Mesh.Testing.Learning;

namespace Mesh.Learning.Tests.Pooling;

public sealed class ContributionTests
{
    private static readonly ExpertSums Honest = Contribution.Of(MemberLessons.Of(1)).Experts[MemberLessons.Counter];

    [Fact]
    public void Below_the_cap_it_is_the_sums_of_the_lessons() => Assert.Equal(Sums.Of(MemberLessons.Of(1)), Contribution.Of(MemberLessons.Of(1)));

    /// <summary>The same lesson again and again is the worst case for rounding: its errors do not cancel.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2000)]
    public void However_many_lessons_there_are_it_counts_for_the_cap_and_says_the_same(int different)
    {
        var lessons = Enumerable.Repeat(MemberLessons.Of(1, different), 8000 / different).SelectMany(all => all).ToArray();
        var capped = Contribution.Of(lessons);
        Assert.Null(Contribution.Fault(capped));
        Assert.Equal(Contribution.Cap, capped.Experts[MemberLessons.Counter].Weight, 0.001);
        Assert.Equal(Predict(Sums.Of(lessons)), Predict(capped), 0.05);
    }

    [Fact]
    public void An_expert_with_too_few_lessons_is_not_shared()
    {
        Assert.Equal([MemberLessons.Counter], Contribution.Of(MemberLessons.Of(1, 9)).Experts.Keys);
        Assert.Empty(Contribution.Of(MemberLessons.Of(1, 8), noise: 5, new Random(1)).Experts);
    }

    [Fact]
    public void Of_many_experts_those_with_the_most_feedback_are_shared()
    {
        var one = MemberLessons.Of(1, 1)[0];
        var lessons = Enumerable.Range(0, 40).SelectMany(expert => Enumerable.Repeat(By(one, $"e{expert:00}"), 5 + expert)).ToArray();
        Assert.Equal(Enumerable.Range(8, Contribution.MostExperts).Select(expert => $"e{expert:00}"), Contribution.Of(lessons).Experts.Keys);
    }

    [Theory]
    [InlineData(0.1)]
    [InlineData(1)]
    [InlineData(Contribution.MostNoise)]
    public void Noise_changes_every_sum_and_passes_the_checks(double noise)
    {
        var noisy = Contribution.Of(MemberLessons.Of(1), noise, new Random(2));
        Assert.Null(Contribution.Fault(noisy));
        Assert.DoesNotContain(noisy.Experts[MemberLessons.Counter].Numbers.ToArray().Zip(Honest.Numbers.ToArray()), pair => pair.First == pair.Second);
    }

    [Fact]
    public void Noise_has_the_standard_deviation_that_was_asked_for()
    {
        var noisy = Contribution.Of(MemberLessons.Of(1), noise: 0.5, new Random(2)).Experts[MemberLessons.Counter];
        var squares = from row in Enumerable.Range(0, Features.Count) from column in Enumerable.Range(0, row) select Math.Pow(noisy.A(row, column) - Honest.A(row, column), 2);
        Assert.Equal(0.5, Math.Sqrt(squares.Average()), 0.05);
    }

    [Theory]
    [InlineData(0, 100, "above the cap")]
    [InlineData(0, -1, "no feedback can give")]
    [InlineData(2, 1000, "no feedback can give")]
    [InlineData(1, 100, "no feedback can give")]
    [InlineData(ExpertSums.Triangle + 1, 100, "no feedback can give")]
    public void Sums_that_were_tampered_with_are_refused(int at, int factor, string fault)
    {
        var numbers = Honest.Numbers.ToArray();
        numbers[at] *= factor;
        Assert.Contains(fault, Contribution.Fault(new([new(MemberLessons.Counter, new(numbers))])));
    }

    [Fact]
    public void Too_many_experts_and_names_that_are_none_are_refused()
    {
        Assert.Contains("more than 32", Contribution.Fault(new(Enumerable.Range(0, 33).Select(i => KeyValuePair.Create($"e{i}", Honest)))));
        Assert.Contains("name", Contribution.Fault(new([new("Approve this!", Honest)])));
    }

    private static Lesson By(Lesson lesson, string expert) => lesson with { Decision = lesson.Decision with { Parts = [lesson.Decision.Parts[0] with { Expert = expert }] } };

    private static double Predict(Sums sums) => new RegressionModel(sums).Predict(MemberLessons.Sum, new(MemberLessons.Counter));
}
