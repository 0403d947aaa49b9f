using System.Collections.Immutable;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Statistics;

namespace Mesh.Learning.Regression;

/// <summary>The sums of all experts, by their names. It does not change. An expert whose sums are all 0 is not in it.</summary>
public sealed class Sums(IEnumerable<KeyValuePair<string, ExpertSums>> experts) : IEquatable<Sums>
{
    private static readonly ExpertSums Zero = new();

    public static Sums Empty { get; } = new([]);

    public ImmutableSortedDictionary<string, ExpertSums> Experts { get; } = experts.Where(e => !e.Value.Equals(Zero)).ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>Each lesson counts as <see cref="LessonWeights"/> says.</summary>
    public static Sums Of(IReadOnlyList<Lesson> lessons) => Of(lessons, LessonWeights.Of(lessons));

    /// <summary>A lesson is about the expert with the largest share of the answer. Split by shares, all would get the same thumbs and the lead would stay.</summary>
    /// <param name="weights">One for each lesson, 0 to 1.</param>
    public static Sums Of(IReadOnlyList<Lesson> lessons, IReadOnlyList<double> weights) => Of(lessons, weights, space: null);

    /// <param name="space">Makes the features of the lessons' states. Null takes their words, the only sums that may be shared.</param>
    internal static Sums Of(IReadOnlyList<Lesson> lessons, IReadOnlyList<double> weights, StateSpace? space)
    {
        var experts = new Dictionary<string, ExpertSums>();
        Span<float> features = stackalloc float[Features.Count];
        for (var i = 0; i < lessons.Count; i++)
            if (lessons[i].Decision.Parts.MaxBy(p => p.Share) is { Share: > 0 } part)
            {
                if (space is null)
                    Features.Write(lessons[i].Decision.Question, part.Prior, features);
                else
                    space.Write(lessons[i].Decision.Question, part.Prior, features);
                if (!experts.TryGetValue(part.Expert, out var sums))
                    experts[part.Expert] = sums = new();
                sums.Add(features, lessons[i].Reward, weights[i]);
            }
        return new(experts);
    }

    /// <summary>
    /// Whether a larger share of the expert's answers was liked than of the other's. Wilson's 95 % intervals must not overlap. That is
    /// stricter than one test at 95 %, because it is asked again after every rating. False if either has no ratings.
    /// </summary>
    public bool IsRatedAbove(string expert, string other) => LikedShareOf(expert)?.Low > LikedShareOf(other)?.High;

    public Sums Plus(Sums other) => With(other, (a, b) => a.Plus(b));

    public Sums Minus(Sums other) => With(other, (a, b) => a.Minus(b));

    public bool Equals(Sums? other) => other is not null && Experts.Keys.SequenceEqual(other.Experts.Keys) && Experts.Values.SequenceEqual(other.Experts.Values);

    public override bool Equals(object? obj) => Equals(obj as Sums);

    public override int GetHashCode() => Experts.Count;

    private Interval? LikedShareOf(string expert) => Experts.GetValueOrDefault(expert) is { Weight: > 0 } sums
        ? Interval.OfShare((1 + sums.B(0) / Features.Constant / sums.Weight) / 2, sums.Weight)
        : null;

    private Sums With(Sums other, Func<ExpertSums, ExpertSums, ExpertSums> join) => new(
        Experts.Keys.Union(other.Experts.Keys).Select(name => KeyValuePair.Create(name, join(Experts.GetValueOrDefault(name, Zero), other.Experts.GetValueOrDefault(name, Zero)))));
}
