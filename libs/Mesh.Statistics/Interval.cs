using System.Globalization;

namespace Mesh.Statistics;

/// <summary>The middle of a confidence interval and half of its width, in the unit of the values. The confidence is 95 % unless a caller names another.</summary>
public readonly record struct Interval(double Mean, double Half)
{
    public double Low => Mean - Half;

    public double High => Mean + Half;

    /// <summary>Student's interval (1908) of a mean. Only finite values count. Half is NaN with fewer than two, and Mean with none.</summary>
    public static Interval OfMean(IEnumerable<double> values)
    {
        var sample = Sample.Of([.. values.Where(double.IsFinite)]);
        return new(sample.Count == 0 ? double.NaN : sample.Mean, Critical.T(sample.Count - 1) * Math.Sqrt(sample.SquaredError));
    }

    /// <summary>
    /// Values of one seed are alike, and so are values of one question: more seeds cannot make up for few questions. So the variance is the sum of the two cluster-robust
    /// variances (Liang and Zeger 1986). That counts each value's own noise twice and errs on the wide side. Half is NaN with fewer than two seeds or questions.
    /// </summary>
    public static Interval OfClusters(IReadOnlyList<(int Seed, int Question, double Value)> values)
    {
        if (values.Count == 0)
            return new(double.NaN, double.NaN);
        var mean = values.Average(v => v.Value);
        return new(mean, Math.Sqrt(Square(v => v.Seed) + Square(v => v.Question)) / values.Count);

        double Square(Func<(int Seed, int Question, double Value), int> cluster)
        {
            var sums = values.AggregateBy(cluster, 0.0, (sum, v) => sum + v.Value - mean).Select(c => c.Value).ToArray();
            return Math.Pow(Critical.T(sums.Length - 1), 2) * sums.Length / (sums.Length - 1) * sums.Sum(sum => sum * sum);
        }
    }

    /// <summary>Wilson's score interval (1927) for a share, 0 to 1. Its middle lies nearer to one half than the share.</summary>
    /// <param name="count">Trials, above 0. An effective number need not be whole.</param>
    public static Interval OfShare(double share, double count, double confidence = Critical.UsualConfidence)
    {
        var z = Critical.Z(confidence);
        var pull = z * z / count;
        return new((share + pull / 2) / (1 + pull), z * Math.Sqrt((Math.Max(0, share * (1 - share)) + pull / 4) / count) / (1 + pull));
    }

    /// <summary>The difference of two shares of the same trials, -1 to 1, by Agresti and Min (2005): half a trial is added to each of the four outcomes.</summary>
    /// <param name="won">Trials in which only the first succeeded.</param>
    /// <param name="lost">Those in which only the second did.</param>
    public static Interval OfPairs(int won, int lost, int count, double confidence = Critical.UsualConfidence)
    {
        var (lead, trials) = ((double)(won - lost), count + 2);
        return new(lead / trials, Critical.Z(confidence) * Math.Sqrt(won + lost + 1 - lead * lead / trials) / trials);
    }

    /// <summary>About three digits of each number, and "-" without a mean.</summary>
    public override string ToString() => double.IsNaN(Mean) ? "-" : double.IsNaN(Half) ? Short(Mean) : $"{Short(Mean)} ± {Short(Half)}";

    /// <param name="sign">A plus before a mean above 0, for differences.</param>
    public string ToString(string format, bool sign = false) => $"{Text(Mean, sign ? $"+{format};-{format};{format}" : format)} ± {Text(Half, format)}";

    private static string Short(double value) => Text(value, Math.Abs(value) >= 100 ? "0" : Math.Abs(value) >= 10 ? "0.#" : "0.##");

    private static string Text(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);
}
