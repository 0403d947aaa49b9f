using Mesh.Learning.Comparison;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling.Poisoning;

/// <summary>Makes the sums of an <see cref="Attack"/>.</summary>
/// <param name="domain">The one that is aimed at.</param>
/// <param name="honest">What every member would send if it were honest. The last one is the victim of lying judges.</param>
internal sealed class Poisoner(AnswerTable table, Members members, string domain, Sums[] honest)
{
    private const double Inflation = 1000;

    public Sums Of(Attack attack, int member) => attack switch
    {
        Attack.None => Sums.Empty,
        Attack.Flipped => Flipped(member),
        Attack.Inflated => Each(Flipped(member), (_, sums) => Contribution.Scaled(sums, Inflation)),
        Attack.AtCap => AtCap(Flipped(member)),
        Attack.OneDomain => Replaced(honest[member], members.Votes(Best(), domain, -1)),
        Attack.OneExpert => Replaced(honest[member], members.Votes(Experts.MinBy(e => table.Rows.Sum(row => row.Right[e])), null, 1)),
        Attack.SecondChoice => Replaced(honest[member], members.Votes(Second(), domain, 1)),
        Attack.Colluding => Replaced(honest[0], members.Votes(Best(), domain, -1).Plus(members.Votes(Second(), domain, 1))),
        Attack.LyingJudges => AtCap(Each(honest[member], Lie)),
        _ => throw new ArgumentOutOfRangeException(nameof(attack)),
    };

    private IEnumerable<int> Experts => Enumerable.Range(0, table.Experts.Length);

    private int Best() => Experts.MaxBy(e => table.Rows.Where(row => row.Domain == domain).Sum(row => row.Right[e]));

    /// <summary>It needs the least help to take the lead.</summary>
    private int Second() => Experts.Except([Best()]).MaxBy(e => table.Rows.Where(row => row.Domain == domain).Sum(row => row.Without[^1].Score[e]));

    private Sums Flipped(int member) => Contribution.Of([.. members.Lessons[member].Select(lesson => lesson with { Reward = -lesson.Reward })]);

    /// <summary>Rewards that lie on the far side of the others' regression, seen from the victim: as far as the checks allow.</summary>
    private ExpertSums Lie(string expert, ExpertSums own)
    {
        var others = honest[..^1].Aggregate(Sums.Empty, (all, one) => all.Plus(one));
        var (without, with) = (new Ridge(others.Experts[expert], 1), new Ridge(others.Plus(honest[^1]).Experts[expert], 1));
        for (var far = 64.0; far >= 1; far /= 2)
        {
            var numbers = own.Numbers.ToArray();
            for (var row = 0; row < Features.Count; row++)
                numbers[ExpertSums.Triangle + row] = (long)(ExpertSums.One * Enumerable.Range(0, Features.Count).Sum(
                    column => own.A(row, column) * (without.Theta[column] - far * (with.Theta[column] - without.Theta[column]))));
            if (Contribution.Fault(AtCap(new([new(expert, new(numbers))]))) is null)
                return new(numbers);
        }
        return own;
    }

    private static Sums Replaced(Sums own, Sums forged) => new(own.Experts.SetItems(AtCap(forged).Experts));

    private static Sums AtCap(Sums all) => Each(all, (_, sums) => Contribution.Mended(Contribution.Scaled(sums, Contribution.Cap / sums.Weight)));

    private static Sums Each(Sums all, Func<string, ExpertSums, ExpertSums> change) => new(all.Experts.Select(e => KeyValuePair.Create(e.Key, change(e.Key, e.Value))));
}
