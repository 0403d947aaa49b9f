using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling;

/// <summary>
/// What one member's sums for one expert do to the others, by cross-validation: each other member in turn is held out, and judges regressions that were fitted with and
/// without them. That takes no text, because the squared error of <c>theta</c> on a member's feedback is <c>theta' A theta - 2 theta' b</c> plus a constant.
/// </summary>
/// <param name="Judges">The other members who share that expert.</param>
/// <param name="Score">By how many standard errors their feedback is predicted worse with these sums than without.</param>
/// <param name="Disagreement">How much squared error two regressions save, one for the member and one for the others, against one for both (Chow 1960).</param>
public sealed record Harm(string Member, string Expert, int Judges, double Score, double Disagreement)
{
    /// <summary>Of <see cref="Score"/>. It is also the most that one judge counts for, however much feedback it claims.</summary>
    private const double MostScore = 2;

    /// <summary>Chance saves at most 1 for each feature on average, and about half of that with the usual share of wrong votes.</summary>
    private const double MostDisagreement = 1.25 * Features.Count;

    private const double Penalty = 1;

    /// <summary>One small member moves the pool too little for a high score, even if it flips every vote. So any harm is enough where it also disagrees beyond chance.</summary>
    internal bool IsBeyondChance => Score > MostScore || (Score > 0 && Disagreement > MostDisagreement);

    /// <summary>Each expert is tried by itself: help with the others must not hide the harm to one.</summary>
    /// <param name="liars">So many judges may lie.</param>
    internal static IEnumerable<Harm> In(Pool pool, int liars)
    {
        foreach (var (expert, total) in pool.Total.Experts)
        {
            var members = pool.Sharing(expert);
            // Of two who disagree, nobody can tell who is right.
            if (members.Length < 3)
                continue;
            var scores = members.Select(_ => new List<double>()).ToArray();
            var with = members.Select(judge => new Ridge(total.Minus(judge.Sums), Penalty)).ToArray();
            for (var one = 0; one < members.Length; one++)
                for (var other = 0; other < one; other++)
                {
                    var without = new Ridge(total.Minus(members[one].Sums).Minus(members[other].Sums), Penalty);
                    scores[one].Add(ScoreOf(members[other].Sums, with[other], without));
                    scores[other].Add(ScoreOf(members[one].Sums, with[one], without));
                }
            foreach (var (i, (member, sums)) in members.Index())
                yield return new(member, expert, members.Length - 1, Together(scores[i], liars), Explained(sums) + Explained(total.Minus(sums)) - Explained(total));
        }
    }

    /// <summary>Below 0 if the others predict a judge's feedback better than a regression that knows nothing; 0 if they have none of its experts.</summary>
    internal static double ErrorOfOthers(Pool pool, Sums judge) => judge.Experts.Sum(e => Error(e.Value, new Ridge(pool.Total.Experts[e.Key].Minus(e.Value), Penalty).Theta));

    /// <summary>By how many standard errors a judge's squared error is larger with a member than without. A reward has a variance of at most 1.</summary>
    private static double ScoreOf(ExpertSums judge, Ridge with, Ridge without)
    {
        Span<double> step = stackalloc double[Features.Count];
        for (var i = 0; i < step.Length; i++)
            step[i] = with.Theta[i] - without.Theta[i];
        var variance = 4 * Square(judge, step);
        return variance > 0 ? Math.Clamp((Error(judge, with.Theta) - Error(judge, without.Theta)) / Math.Sqrt(variance), -MostScore, MostScore) : 0;
    }

    /// <summary>Stouffer's method with a trimmed mean. Judges may lie either way, so the highest and the lowest scores do not count.</summary>
    private static double Together(List<double> scores, int liars)
    {
        var trimmed = Math.Min(liars, (scores.Count - 1) / 2);
        return scores.Order().Skip(trimmed).SkipLast(trimmed).Average() * Math.Sqrt(scores.Count);
    }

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
