using System.Security.Cryptography;
using System.Text;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Swarm.Units;

/// <summary>An expert's share of an answer, above 0 to 1.</summary>
public sealed record Credit(string Expert, float Share);

/// <summary>What the swarm keeps of a lesson. It has no name of a person.</summary>
/// <param name="Id">The same for all votes of one person on one answer.</param>
/// <param name="Embedding">See <see cref="Question.Embedding"/>.</param>
/// <param name="Reward">-1 to 1.</param>
/// <param name="Weight">Above 0 to 1.</param>
/// <param name="Credits">At most <see cref="MostCredits"/>.</param>
public sealed record Example(Guid Id, DateTimeOffset At, byte[] Embedding, float Reward, float Weight, IReadOnlyList<Credit> Credits)
{
    public const int MostCredits = 8, MostNameLength = 64, MostForgotten = 8192;

    /// <summary>An expert with a smaller share of an answer learns nothing from it.</summary>
    private const float LeastShare = 0.02f;

    /// <exception cref="ArgumentException">A number or a size is out of range.</exception>
    public static Example Of(Lesson lesson)
    {
        var parts = lesson.Decision.Parts.Where(p => p.Share >= LeastShare).OrderByDescending(p => p.Share).Take(MostCredits);
        Credit[] credits = [.. parts.Select(p => new Credit(p.Expert, Math.Min(1, p.Share)))];
        return new Example(IdOf(lesson), lesson.At, lesson.Decision.Question.Embedding, lesson.Reward, lesson.Weight, credits).Checked();
    }

    public static Guid IdOf(Lesson lesson) => new(SHA256.HashData(Encoding.UTF8.GetBytes($"{lesson.Answer.Length} {lesson.Answer}{lesson.Person}")).AsSpan(0, 16));

    /// <summary>Whether this is another vote than the one that is kept, and not an older one: a late repeat must not undo a change of mind.</summary>
    public bool Supersedes(Example kept) => At > kept.At || (At == kept.At && (Reward != kept.Reward || Weight != kept.Weight));

    internal Example Checked()
    {
        Embeddings.Check(Embedding);
        return Reward is >= -1 and <= 1 && Weight is > 0 and <= 1 && Credits.Count <= MostCredits
            && Credits.All(c => c is { Share: > 0 and <= 1, Expert.Length: > 0 and <= MostNameLength })
            ? this
            : throw new ArgumentException(
                $"A training example needs a reward from -1 to 1, a weight above 0 to 1, and at most {MostCredits} experts with names of 1 to {MostNameLength} characters.");
    }

    internal static HashSet<Guid> SetOf(IReadOnlyList<Guid> ids) =>
        ids.Count <= MostForgotten ? [.. ids] : throw new ArgumentException($"At most {MostForgotten} training examples can be forgotten in one call, not {ids.Count}.");
}
