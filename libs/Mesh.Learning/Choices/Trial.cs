using Mesh.Ensemble.Gating;

namespace Mesh.Learning.Choices;

/// <summary>
/// A gate that reads questions never chooses an expert that it knows nothing of, so nobody could rate one. Such newcomers get a small share of the questions. The share
/// grows where their answers are liked better than those of the gate's choice, and shrinks where they are not.
/// </summary>
public static class Trial
{
    /// <summary>For all newcomers together, before any rating: of the general questions, and of those that have a specialist.</summary>
    public const double GeneralShare = 0.05, SpecialShare = 0.02;

    /// <summary>The share grows e-fold for every 0.4 nats by which a newcomer's bonus leads: a lead of 1.2 gives it all general questions of that kind.</summary>
    private const double Growth = 2.5;

    /// <summary>Nats above the gate's choice, so that it answers alone.</summary>
    private const double Lead = 4;

    /// <param name="beliefs">One for each of <paramref name="experts"/>.</param>
    /// <param name="random">Null: it is tried only where that is the likelier outcome.</param>
    /// <returns>The newcomer that answers and what must be added to its score, in nats; null where the gate's choice does.</returns>
    public static (string Expert, double Lift)? Draw(QuestionScores scores, IReadOnlyList<Candidate> experts, IReadOnlyList<Belief> beliefs, Random? random)
    {
        var all = experts.Zip(beliefs, (expert, belief) => (expert.Expert, expert.Prior, Bonus: (double)belief.Expected())).ToLookup(expert => scores.Knows(expert.Expert));
        if (scores.AskedShare is null || !all.Contains(true) || !all.Contains(false))
            return null;
        var chosen = all[true].MaxBy(expert => expert.Prior + expert.Bonus);
        var newcomers = all[false].Select(expert => (Expert: expert, Weight: Math.Exp(Growth * (expert.Bonus - chosen.Bonus)))).OrderByDescending(one => one.Weight).ToList();
        if ((random?.NextDouble() ?? 0.5) >= (chosen.Expert == scores.State.Reader ? GeneralShare : SpecialShare) * newcomers[0].Weight)
            return null;
        var left = (random?.NextDouble() ?? 0) * newcomers.Sum(one => one.Weight);
        var tried = newcomers.FirstOrDefault(one => (left -= one.Weight) < 0, newcomers[0]).Expert;
        return (tried.Expert, chosen.Prior + chosen.Bonus + Lead - tried.Prior - tried.Bonus);
    }
}
