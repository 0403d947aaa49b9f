using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Regression;
using Mesh.Statistics;

namespace Mesh.Learning.Evaluation;

/// <summary>The share of answers that would have been liked, 0 to 1, with its 95 % interval.</summary>
/// <param name="Effective">For so many lessons the estimate stands (Kish's effective sample size).</param>
/// <param name="Coverage">Mean importance weight, about 1. Below 1, the policy also chooses experts that were never tried on such questions.</param>
public sealed record Estimate(double Liked, double Low, double High, double Effective, double Coverage);

/// <summary>
/// Judges a way of choosing experts by answers that were chosen in another way: each lesson is weighed by the chance that the policy gives to the logged choice, over the
/// logged chance (self-normalised inverse propensity scoring, Swaminathan and Joachims 2015). The reward is taken to depend on who led, not on the rest of the mixture.
/// </summary>
public static class PastTraffic
{
    /// <summary>Only so many of the newest lessons are judged; older ones still teach.</summary>
    public const int MostJudged = 2000;

    private const int Blocks = 20;

    /// <summary>What people said of the answers as they were. Null, here and below, where nothing can be said.</summary>
    /// <param name="lessons">Oldest first.</param>
    public static Estimate? AsAnswered(IReadOnlyList<Lesson> lessons) => Of(Judged(lessons).Select(i => (1.0, lessons[i])));

    /// <summary>The gate without any feedback.</summary>
    public static Estimate? GateAlone(IReadOnlyList<Lesson> lessons) =>
        Of(Judged(lessons).Select(i => lessons[i]).Select(l => (l.Decision.Lead() == l.Decision.GateLead() ? 1 / l.Chance : 0, l)));

    /// <summary>The regression, judged on each lesson with what it could have learned before that one (progressive validation, in 20 steps).</summary>
    /// <param name="teaches">The lessons that it may learn from.</param>
    /// <param name="judges">The lessons that it is judged by.</param>
    public static Estimate? Regression(IReadOnlyList<Lesson> lessons, Func<Lesson, bool> teaches, Func<Lesson, bool> judges, CancellationToken cancellationToken)
    {
        var judged = Judged(lessons, judges);
        var weighed = new List<(double, Lesson)>();
        foreach (var block in judged.Chunk(Math.Max(1, (judged.Count + Blocks - 1) / Blocks)))
        {
            var model = RegressionModel.Of([.. lessons.Take(block[0]).Where(teaches)]);
            foreach (var lesson in block.Select(i => lessons[i]))
            {
                cancellationToken.ThrowIfCancellationRequested();
                weighed.Add((lesson.Decision.ChanceUnder(BeliefsOf(model, lesson.Decision)) / lesson.Chance, lesson));
            }
        }
        return Of(weighed);
    }

    /// <summary>What a model believes of the experts of a past answer, one belief for each part.</summary>
    public static Belief[] BeliefsOf(RegressionModel model, Decision decision)
    {
        var beliefs = new Belief[decision.Parts.Count];
        model.Advise(decision.Question, [.. decision.Parts.Select(part => new Candidate(part.Expert, part.Prior))], beliefs);
        return beliefs;
    }

    /// <summary>An answer of one expert that was asked for by name was no choice.</summary>
    private static List<int> Judged(IReadOnlyList<Lesson> lessons, Func<Lesson, bool>? judges = null) =>
        [.. Enumerable.Range(0, lessons.Count).Where(i => lessons[i].Decision.Parts.Count > 1 && judges?.Invoke(lessons[i]) != false).TakeLast(MostJudged)];

    /// <summary>The interval is Wilson's, for the effective number of lessons. Answers that are not covered might all have been liked, or none (Manski's bounds).</summary>
    private static Estimate? Of(IEnumerable<(double Weight, Lesson Lesson)> weighed)
    {
        var (count, sum, squares, liked) = (0, 0.0, 0.0, 0.0);
        foreach (var (weight, lesson) in weighed)
            (count, sum, squares, liked) = (count + 1, sum + weight, squares + weight * weight, liked + (lesson.Reward > 0 ? weight : 0));
        if (sum == 0)
            return null;
        var (share, n) = (liked / sum, sum * sum / squares);
        var (centre, half) = Interval.OfShare(share, n);
        var covered = Math.Min(1, sum / count);
        return new(share, covered * Math.Max(0, centre - half), 1 - covered * Math.Max(0, 1 - centre - half), n, sum / count);
    }
}
