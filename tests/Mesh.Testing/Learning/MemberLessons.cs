using Mesh.Learning;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Testing.Learning;

/// <summary>A member's feedback in a small world: <see cref="Counter"/> is right about sums alone, and <see cref="Definer"/> about words alone.</summary>
public static class MemberLessons
{
    public const string Counter = "counter", Definer = "definer";

    private static readonly string[] Words = ["river", "stone", "honest", "window", "bread", "winter", "garden"];

    public static Question Sum { get; } = QuestionReader.Read("What is 17 + 25?", hasTools: false);

    /// <summary>One vote in ten is wrong.</summary>
    /// <param name="isFlipped">Every vote says the opposite.</param>
    public static Lesson[] Of(int seed, int count = 80, bool isFlipped = false)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, count).Select(i =>
        {
            var (isSum, isCounter) = (i % 2 == 0, i % 4 < 2);
            var text = isSum ? $"What is {random.Next(100)} + {random.Next(100)}?" : $"Define {Words[random.Next(Words.Length)]}.";
            var isLiked = (isSum == isCounter) ^ (random.Next(10) == 0) ^ isFlipped;
            return new Lesson($"answer-{seed}-{i}", Lesson.Anybody, DateTimeOffset.UnixEpoch.AddDays(20_000), isLiked ? 1 : -1,
                new(LearningMethod.Regression, QuestionReader.Read(text, hasTools: false), [new(isCounter ? Counter : Definer, 0, 0, default, 0, 1)]), 1);
        })];
    }
}
