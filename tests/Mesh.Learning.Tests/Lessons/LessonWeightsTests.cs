using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Tests.Lessons;

public sealed class LessonWeightsTests
{
    [Fact]
    public void A_flood_counts_for_as_much_as_two_other_people()
    {
        List<Lesson> lessons = [.. Enumerable.Range(0, 10).SelectMany(person => By($"p{person}", 15)), .. By("flood", 5000)];
        var totals = lessons.Zip(LessonWeights.Of(lessons)).ToLookup(l => l.First.Person, l => l.Second);
        Assert.Equal(15, totals["p3"].Sum(), 6);
        Assert.Equal(30, totals["flood"].Sum(), 6);
    }

    [Fact]
    public void Somebody_who_is_alone_counts_in_full() => Assert.All(LessonWeights.Of([.. By("ann", 500)]), weight => Assert.Equal(1, weight));

    [Fact]
    public void People_who_say_little_do_not_silence_one_who_says_more() =>
        Assert.Equal(LessonWeights.LeastCap + 2, LessonWeights.Of([.. By("ann", 100), .. By("bob", 1), .. By("cy", 1)]).Sum(), 6);

    [Fact]
    public void A_lesson_halves_in_thirty_days_before_the_newest() =>
        Assert.Equal([0.25, 0.5, 0.5], LessonWeights.Of([.. By("ann", 1), .. By("ann", 1, day: 30), .. By("ann", 1, day: 60).Select(l => l with { Weight = 0.5f })]));

    private static IEnumerable<Lesson> By(string person, int count, int day = 0) => Enumerable.Range(0, count).Select(
        i => new Lesson($"{day}/{i}", person, DateTimeOffset.UnixEpoch.AddDays(day), 1, new(LearningMethod.Off, QuestionReader.Read("Why?", false), []), 1));
}
