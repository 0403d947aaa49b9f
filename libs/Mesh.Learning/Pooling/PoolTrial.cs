using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling;

/// <summary>A member whose sums make the others' feedback harder to predict.</summary>
/// <param name="Expert">Where it does the harm.</param>
/// <param name="Score">By how many standard errors the others' held-out feedback is predicted worse with it than without.</param>
/// <param name="Disagreement">How much squared error two regressions save, one for the member and one for the others, against one for both (Chow 1960).</param>
public sealed record Harm(string Member, string Expert, double Score, double Disagreement);

/// <summary>What a trial found.</summary>
/// <param name="Pool">Without those who do harm.</param>
/// <param name="LeftOut">In the order in which they were found.</param>
/// <param name="Judges">Members of <paramref name="Pool"/> who share an expert with another one.</param>
/// <param name="Helped">Those of them whose feedback is predicted better with the others' sums than without any.</param>
public sealed record TrialResult(Pool Pool, IReadOnlyList<Harm> LeftOut, int Judges, int Helped)
{
    /// <summary>It helps most of those on whom it can be tried.</summary>
    public bool HasPassed => Judges == 0 || 2 * Helped > Judges;
}

/// <summary>
/// Tries a pool on held-out feedback, by cross-validation: each member in turn is held out and judges regressions that were fitted to the others. That takes no text, because
/// the squared error of <c>theta</c> on a member's feedback is <c>theta' A theta - 2 theta' b</c> plus a constant.
/// </summary>
public static class PoolTrial
{
    /// <summary>A harm of more standard errors leaves a member out.</summary>
    private const double Threshold = 2.5;

    /// <summary>
    /// One small member moves the pool too little for that, even if it flips every vote. So any harm is enough where it also disagrees with the others beyond chance.
    /// Chance saves at most 1 for each feature on average, and about half of that with the usual share of wrong votes.
    /// </summary>
    private const double MostDisagreement = 1.25 * Features.Count;

    /// <summary>No judge counts for more, however much feedback it claims.</summary>
    private const double MostOfOneJudge = Threshold;

    private const double Penalty = 1;

    /// <summary>The worst member is left out and the rest is tried again, until nobody does harm. The same pool gives the same result.</summary>
    public static TrialResult Run(Pool pool)
    {
        var leftOut = new List<Harm>();
        while (Harms(pool).Where(harm => harm is { Score: > Threshold } or { Score: > 0, Disagreement: > MostDisagreement }).MaxBy(harm => harm.Score) is { } worst)
        {
            leftOut.Add(worst);
            pool = pool.Without(worst.Member);
        }
        var errors = pool.Members.Values.Select(judge => ErrorOfOthers(pool, judge)).Where(error => error != 0).ToArray();
        return new(pool, leftOut, errors.Length, errors.Count(error => error < 0));
    }

    /// <summary>Each expert is tried by itself: help with the others must not hide the harm to one.</summary>
    internal static IEnumerable<Harm> Harms(Pool pool)
    {
        foreach (var (expert, total) in pool.Total.Experts)
        {
            var members = pool.Members.Where(m => m.Value.Experts.ContainsKey(expert)).Select(m => (Name: m.Key, Sums: m.Value.Experts[expert])).ToArray();
            // Of two who disagree, nobody can tell who is right.
            if (members.Length < 3)
                continue;
            var scores = members.Select(_ => new List<double>()).ToArray();
            var with = members.Select(judge => new Ridge(total.Minus(judge.Sums), Penalty)).ToArray();
            for (var one = 0; one < members.Length; one++)
                for (var other = 0; other < one; other++)
                {
                    var without = new Ridge(total.Minus(members[one].Sums).Minus(members[other].Sums), Penalty);
                    scores[one].Add(Score(members[other].Sums, with[other], without));
                    scores[other].Add(Score(members[one].Sums, with[one], without));
                }
            for (var i = 0; i < members.Length; i++)
                yield return new(members[i].Name, expert, Together(scores[i]), Explained(members[i].Sums) + Explained(total.Minus(members[i].Sums)) - Explained(total));
        }
    }

    /// <summary>By how many standard errors a judge's squared error is larger with a member than without. A reward has a variance of at most 1.</summary>
    private static double Score(ExpertSums judge, Ridge with, Ridge without)
    {
        Span<double> step = stackalloc double[Features.Count];
        for (var i = 0; i < step.Length; i++)
            step[i] = with.Theta[i] - without.Theta[i];
        var variance = 4 * Square(judge, step);
        return variance > 0 ? Math.Clamp((Error(judge, with.Theta) - Error(judge, without.Theta)) / Math.Sqrt(variance), -MostOfOneJudge, MostOfOneJudge) : 0;
    }

    /// <summary>Stouffer's method with a trimmed mean. Judges may lie either way, so the highest and the lowest quarter do not count.</summary>
    private static double Together(List<double> scores)
    {
        var trimmed = scores.Count / 4;
        return scores.Order().Skip(trimmed).SkipLast(trimmed).Average() * Math.Sqrt(scores.Count);
    }

    /// <summary>Below 0 if the others predict a judge's feedback better than a regression that knows nothing; 0 if they have none of its experts.</summary>
    private static double ErrorOfOthers(Pool pool, Sums judge) => judge.Experts.Sum(e => Error(e.Value, new Ridge(pool.Total.Experts[e.Key].Minus(e.Value), Penalty).Theta));

    /// <summary>The squared error that their own regression saves, less its penalty: <c>theta' b</c>.</summary>
    private static double Explained(ExpertSums sums) => new Ridge(sums, Penalty).Theta.ToArray().Select((theta, i) => theta * sums.B(i)).Sum();

    private static double Error(ExpertSums sums, ReadOnlySpan<double> theta)
    {
        var error = Square(sums, theta);
        for (var i = 0; i < theta.Length; i++)
            error -= 2 * theta[i] * sums.B(i);
        return error;
    }

    /// <summary><c>v' A v</c>.</summary>
    private static double Square(ExpertSums sums, ReadOnlySpan<double> vector)
    {
        var square = 0.0;
        for (var row = 0; row < vector.Length; row++)
            for (var column = 0; column < vector.Length; column++)
                square += vector[row] * sums.A(row, column) * vector[column];
        return square;
    }
}
