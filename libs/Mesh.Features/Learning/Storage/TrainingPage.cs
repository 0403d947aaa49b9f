using System.Security.Cryptography;
using System.Text;
using Mesh.Learning.Lessons;

namespace Mesh.Features.Learning.Storage;

/// <param name="IsDue">The learner that advised the answer has not had it yet.</param>
public sealed record StoredExample(Lesson Lesson, bool IsDue);

/// <summary>One value of the state store: the lessons whose answers hash to it, oldest first.</summary>
public sealed record TrainingPage(int Format, IReadOnlyList<StoredExample> Lessons)
{
    public const int Pages = 64;

    /// <summary>Of one pool, and of all together. A page must stay below the size that every state store takes.</summary>
    public const int MaxLessons = 128, MaxOfAllPools = 3 * MaxLessons;

    /// <summary>The formats that this build reads. Format 1 of a mesh's data has no lessons, and 3 to 5 left them as they were.</summary>
    public const int WordsFormat = 2, StatesFormat = 6;

    public static TrainingPage Empty { get; } = new(WordsFormat, []);

    public static int NumberOf(string answer) => SHA256.HashData(Encoding.UTF8.GetBytes(answer))[0] % Pages;

    /// <summary>A full page drops the oldest lesson of whoever has most in its largest pool: a flood pushes out nobody else's.</summary>
    public TrainingPage With(StoredExample added)
    {
        List<StoredExample> lessons = [.. Lessons.Where(kept => !added.Lesson.Replaces(kept.Lesson)), added];
        var largest = lessons.GroupBy(kept => kept.Lesson.Decision.Pool).MaxBy(pool => pool.Count())!;
        if (largest.Count() > MaxLessons || lessons.Count > MaxOfAllPools)
            lessons.Remove(largest.GroupBy(kept => kept.Lesson.Person).MaxBy(person => person.Count())!.First());
        return this with { Lessons = lessons };
    }

    /// <summary>With the oldest format that holds it. An earlier release must refuse a page with states, which it would drop unnoticed, and may go on with any other.</summary>
    public TrainingPage Marked() => this with { Format = Lessons.Any(kept => kept.Lesson.Decision.Question.State is not null) ? StatesFormat : WordsFormat };
}

/// <summary>A new random stamp for a page whenever it has changed, so that a router reads only those.</summary>
public sealed record TrainingIndex(IReadOnlyList<long> Stamps)
{
    public static TrainingIndex Empty { get; } = new(new long[TrainingPage.Pages]);
}
