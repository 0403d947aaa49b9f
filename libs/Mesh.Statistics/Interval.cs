namespace Mesh.Statistics;

/// <summary>A mean with half of its 95 % interval.</summary>
public readonly record struct Interval(double Mean, double Half)
{
    private const double Z = 1.96;

    public double Low => Mean - Half;

    public double High => Mean + Half;

    /// <summary>
    /// Values of one seed are alike, and so are values of one question: more seeds cannot make up for few questions. So the variance is the sum of the two
    /// cluster-robust variances. That counts each value's own noise twice and errs on the wide side. Half is NaN with fewer than two seeds or questions.
    /// </summary>
    public static Interval Of(IReadOnlyList<(int Seed, int Question, double Value)> values)
    {
        if (values.Count == 0)
            return new(double.NaN, double.NaN);
        var mean = values.Average(v => v.Value);
        return new(mean, Math.Sqrt(Square(v => v.Seed) + Square(v => v.Question)) / values.Count);

        double Square(Func<(int Seed, int Question, double Value), int> cluster)
        {
            var sums = values.AggregateBy(cluster, 0.0, (sum, v) => sum + v.Value - mean).Select(c => c.Value).ToArray();
            return sums.Length < 2 ? double.NaN : Math.Pow(Student(sums.Length - 1), 2) * sums.Length / (sums.Length - 1) * sums.Sum(sum => sum * sum);
        }
    }

    /// <summary>Wilson's score interval (1927) for a share, 0 to 1, of <paramref name="count"/> trials. Its middle lies nearer to one half than the share.</summary>
    public static Interval OfShare(double share, double count) =>
        new((share + Z * Z / (2 * count)) / (1 + Z * Z / count), Z * Math.Sqrt(Math.Max(0, share * (1 - share)) / count + Z * Z / (4 * count * count)) / (1 + Z * Z / count));

    /// <summary>The difference of two shares of the same <paramref name="count"/> trials, by Agresti and Min (2005): half a trial is added to each of the four outcomes.</summary>
    /// <param name="won">Trials in which only the first succeeded.</param>
    /// <param name="lost">Those in which only the second did.</param>
    public static Interval OfPairs(int won, int lost, int count)
    {
        var (lead, trials) = ((double)(won - lost), count + 2);
        return new(lead / trials, Z * Math.Sqrt(won + lost + 1 - lead * lead / trials) / trials);
    }

    /// <summary>The first terms of the 97.5 % quantile's expansion in 1 / degrees of freedom: within 1 % from 4 degrees on.</summary>
    private static double Student(double degrees) => Z + 2.372 / degrees + 2.823 / (degrees * degrees) + 2.556 / (degrees * degrees * degrees);
}
