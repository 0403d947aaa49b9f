using Mesh.Statistics;

namespace Mesh.Learning.Comparison;

/// <summary>Who answered the questions that a contender is judged on. Figures are shares, 0 to 1, over one domain or, for null, over all.</summary>
/// <param name="leads">For each seed and row of the table the number of the expert, or <see cref="NotJudged"/>.</param>
public sealed class Outcome(AnswerTable table, int[][] leads)
{
    /// <summary>The question got feedback in that seed.</summary>
    public const int NotJudged = -1;

    public Interval Right(string? domain = null) => Over(domain, IsRight);

    /// <summary>How many more are right than of another contender in the same replay and seeds. It is paired: what is hard for both cancels.</summary>
    public Interval Gain(Outcome other, string? domain = null) => Over(domain, (seed, row) => IsRight(seed, row) - other.IsRight(seed, row));

    /// <summary>How many of the answers one expert gave.</summary>
    public Interval Led(string expert, string? domain = null) => Over(domain, (seed, row) => table.Experts[leads[seed][row]] == expert ? 1 : 0);

    private double IsRight(int seed, int row) => table.Rows[row].Right[leads[seed][row]];

    private Interval Over(string? domain, Func<int, int, double> value) => Interval.OfClusters(
    [
        .. from seed in Enumerable.Range(0, leads.Length)
           from row in Enumerable.Range(0, table.Rows.Length)
           where leads[seed][row] != NotJudged && (domain is null || table.Rows[row].Domain == domain)
           select (seed, row, value(seed, row)),
    ]);
}
