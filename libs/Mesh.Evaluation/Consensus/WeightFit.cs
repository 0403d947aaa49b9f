namespace Mesh.Evaluation.Consensus;

/// <summary>Finds the weights of a vote from answers that are known to be right or wrong.</summary>
internal static class WeightFit
{
    private const int Steps = 300, Folds = 5;

    /// <summary>Pulls the weights towards their mean, so that a few questions do not set them far apart.</summary>
    private const double Ridge = 3;

    private const decimal MinWeight = 0.01m;

    /// <summary>
    /// One weight for each member, from 0.01 to 1. The vote must beat the best member by a standard error (McNemar). Otherwise that member outweighs all others together,
    /// and they count only where it fails or has no result.
    /// </summary>
    public static decimal[] Of(IReadOnlyList<Poll> polls, int members)
    {
        var fitted = Logit(polls, members);
        var best = Enumerable.Range(0, members).MaxBy(i => polls.Count(poll => poll.IsRight(i)));
        var others = fitted.Sum() - fitted[best];
        decimal[] voting = [.. fitted.Select(weight => Rounded(weight / fitted.Max()))], led = [.. fitted.Select((weight, i) => i == best ? 1 : Rounded(weight / others / 2))];
        var (won, lost) = (polls.Count(poll => poll.IsRight(voting) && !poll.IsRight(led)), polls.Count(poll => !poll.IsRight(voting) && poll.IsRight(led)));
        return won - lost > Math.Sqrt(won + lost) ? voting : led;

        static decimal Rounded(double weight) => Math.Max(MinWeight, Math.Round((decimal)weight, 2));
    }

    /// <summary>Each vote with weights that were fitted without its question, so that the gain is not flattered.</summary>
    public static Vote[] CrossValidate(IReadOnlyList<Poll> polls, int members)
    {
        var weights = Enumerable.Range(0, Folds).Select(fold => Of([.. polls.Where((_, i) => i % Folds != fold)], members)).ToArray();
        return [.. polls.Select((poll, i) => poll.Replay(weights[i % Folds]))];
    }

    /// <summary>
    /// A conditional logit (McFadden 1974): a result is the right one with a probability proportional to exp(the sum of its members' weights).
    /// Unlike weights from accuracy alone, it discounts members that make the same mistakes.
    /// </summary>
    private static double[] Logit(IReadOnlyList<Poll> polls, int members)
    {
        var disputes = polls.Select(SidesOf).Where(sides => sides.Any(side => side.IsRight) && sides.Any(side => !side.IsRight)).ToArray();
        var weights = Enumerable.Repeat(1.0, members).ToArray();
        // One over a bound on the curvature, so that no step overshoots.
        var rate = 1 / (disputes.Length * members / 4.0 + Ridge);
        for (var step = 0; step < Steps; step++)
        {
            var mean = weights.Average();
            var gradient = Array.ConvertAll(weights, weight => Ridge * (mean - weight));
            foreach (var sides in disputes)
            {
                var odds = Array.ConvertAll(sides, side => Math.Exp(side.Members.Sum(i => weights[i])));
                var (all, right) = (odds.Sum(), odds.Where((_, s) => sides[s].IsRight).Sum());
                foreach (var (s, side) in sides.Index())
                    foreach (var i in side.Members)
                        gradient[i] += (side.IsRight ? odds[s] / right : 0) - odds[s] / all;
            }
            weights = [.. weights.Zip(gradient, (weight, slope) => Math.Max((double)MinWeight, weight + rate * slope))];
        }
        return weights;
    }

    private static (int[] Members, bool IsRight)[] SidesOf(Poll poll) =>
        [.. Enumerable.Range(0, poll.Ballots.Length).GroupBy(i => poll.Ballots[i]?.Result).Where(side => side.Key is not null)
            .Select(side => (side.ToArray(), side.Any(i => poll.IsRight(i))))];
}
