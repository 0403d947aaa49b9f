using System.Security.Cryptography;
using System.Text;
using Mesh.Learning.Lessons;

namespace Router.Api.Features.Learning.Storage;

/// <param name="IsDue">The learner that advised the answer has not had it yet.</param>
internal sealed record KeptLesson(Lesson Lesson, bool IsDue);

/// <summary>One value of the state store: the lessons whose answers hash to it, oldest first.</summary>
internal sealed record LessonPage(int Format, IReadOnlyList<KeptLesson> Lessons)
{
    public const int Pages = 64;

    /// <summary>Of one pool, and of all together. A page must stay below the size that every state store takes.</summary>
    public const int MostLessons = 128, MostOfAllPools = 3 * MostLessons;

    /// <summary>The formats that this build reads. Format 1 of a mesh's data has no lessons, and 3 to 5 left them as they were.</summary>
    public const int WordsFormat = 2, StatesFormat = 6;

    public static LessonPage Empty { get; } = new(WordsFormat, []);

    public static int NumberOf(string answer) => SHA256.HashData(Encoding.UTF8.GetBytes(answer))[0] % Pages;

    /// <summary>A full page drops the oldest lesson of whoever has most in its largest pool: a flood pushes out nobody else's.</summary>
    public LessonPage With(KeptLesson added)
    {
        List<KeptLesson> lessons = [.. Lessons.Where(kept => !added.Lesson.Replaces(kept.Lesson)), added];
        var largest = lessons.GroupBy(kept => kept.Lesson.Decision.Pool).MaxBy(pool => pool.Count())!;
        if (largest.Count() > MostLessons || lessons.Count > MostOfAllPools)
            lessons.Remove(largest.GroupBy(kept => kept.Lesson.Person).MaxBy(person => person.Count())!.First());
        return this with { Lessons = lessons };
    }

    /// <summary>With the oldest format that holds it. An earlier release must refuse a page with states, which it would drop unnoticed, and may go on with any other.</summary>
    public LessonPage Marked() => this with { Format = Lessons.Any(kept => kept.Lesson.Decision.Question.State is not null) ? StatesFormat : WordsFormat };
}

/// <summary>A new random stamp for a page whenever it has changed, so that a router reads only those.</summary>
internal sealed record LessonIndex(IReadOnlyList<long> Stamps)
{
    public static LessonIndex Empty { get; } = new(new long[LessonPage.Pages]);
}
