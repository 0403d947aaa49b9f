using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling;

/// <summary>What a trial found.</summary>
/// <param name="Pool">What may count.</param>
/// <param name="LeftOut">Members who do harm, in the order in which they were found.</param>
/// <param name="HeldBack">Members of <paramref name="Pool"/> whose sums for some expert count less or not at all, because too few others could check them.</param>
/// <param name="Judges">Members of <paramref name="Pool"/> who share an expert with another one.</param>
/// <param name="Helped">Those of them whose feedback is predicted better with the others' sums than without any.</param>
public sealed record TrialResult(Pool Pool, IReadOnlyList<Harm> LeftOut, IReadOnlyList<string> HeldBack, int Judges, int Helped)
{
    /// <summary>It helps most of those on whom it can be tried.</summary>
    public bool HasPassed => Judges == 0 || 2 * Helped > Judges;
}

/// <summary>Tries a pool on its members' held-out feedback. A quarter of the members, rounded down, may lie. The same pool gives the same result.</summary>
public static class PoolTrial
{
    /// <summary>The worst <see cref="Harm"/> is taken out and the rest is tried again, until none is left. Then each member's <see cref="Leverage"/> is bounded.</summary>
    public static TrialResult Run(Pool collected)
    {
        var (pool, leftOut) = (collected, new List<Harm>());
        while (Harm.In(pool, LiarsIn(pool)).Where(harm => harm.IsBeyondChance).MaxBy(harm => harm.Score) is { } worst)
        {
            // Where liars could be most of the judges, their word takes out that one expert's sums and not the member.
            if (worst.Judges <= 2 * LiarsIn(pool))
                pool = pool.With(worst.Member, new(pool.Members[worst.Member].Experts.Remove(worst.Expert)));
            else
            {
                leftOut.Add(worst);
                pool = pool.Without(worst.Member);
            }
        }
        if (LiarsIn(pool) > 0)
            pool = pool.Members.Keys.Aggregate(Pool.Empty, (bounded, member) => bounded.With(member, Bounded(pool, member)));
        var errors = pool.Members.Values.Select(judge => Harm.ErrorOfOthers(pool, judge)).Where(error => error != 0).ToArray();
        return new(pool, leftOut, [.. pool.Members.Where(m => !m.Value.Equals(collected.Members[m.Key])).Select(m => m.Key)], errors.Length, errors.Count(error => error < 0));
    }

    private static int LiarsIn(Pool pool) => pool.Members.Count / 4;

    private static Sums Bounded(Pool pool, string member) => new(pool.Members[member].Experts.Select(own =>
    {
        var others = pool.Sharing(own.Key).Where(other => other.Member != member).Select(other => other.Sums).ToArray();
        var halvings = Leverage.Halvings(own.Value, others, pool.Members.Count, LiarsIn(pool));
        return halvings == 0 ? own : new(own.Key, Contribution.Mended(Contribution.Scaled(own.Value, Math.Pow(0.5, halvings))));
    }));
}
