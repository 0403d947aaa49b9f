using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling;

/// <summary>
/// Held-out feedback cannot refute a claim about questions on which nobody else has tried the expert. So a member counts only as far as the others can check it. The measure
/// is its leverage <c>tr(A (A_others + I)^-1)</c>: the variance of the others' predictions, summed over its lessons.
/// </summary>
internal static class Leverage
{
    /// <summary>The bound in a large pool. Where the others know nothing, this is about three lessons.</summary>
    private const double LeastBound = 4;

    /// <summary>How often a member's sums for an expert must be halved; usually 0.</summary>
    /// <param name="others">The other members' sums for that expert.</param>
    /// <param name="members">Of the whole pool.</param>
    /// <param name="liars">1 or more: the member may be one, and the rest only pretend to agree. So those that it leans on most are not counted.</param>
    public static int Halvings(ExpertSums own, IReadOnlyList<ExpertSums> others, int members, int liars)
    {
        // Members who all have the same feedback stay below this.
        var bound = Math.Max(LeastBound, (double)Features.Count / (members - liars));
        var (columns, total) = (Columns(own), others.Aggregate(new ExpertSums(), (all, one) => all.Plus(one)));
        var rest = others.OrderByDescending(other => Of(columns, total.Minus(other))).Take(liars - 1).Aggregate(total, (all, one) => all.Minus(one));
        return (int)Math.Max(0, Math.Ceiling(Math.Log2(Of(columns, rest) / bound)));
    }

    private static double Of(float[][] columns, ExpertSums others)
    {
        var ridge = new Ridge(others, penalty: 1);
        return columns.Sum(column => ridge.Variance(column));
    }

    /// <summary>Vectors v with <c>A = sum v v'</c>: they stand in for the lessons.</summary>
    private static float[][] Columns(ExpertSums sums)
    {
        var lower = Contribution.Decompose(sums)!;
        return [.. Enumerable.Range(0, Features.Count).Select(column => Enumerable.Range(0, Features.Count).Select(row => (float)lower[row, column]).ToArray())];
    }
}
