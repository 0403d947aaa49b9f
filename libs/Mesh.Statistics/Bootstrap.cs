namespace Mesh.Statistics;

/// <summary>The percentile bootstrap (Efron 1979) with a 95 % interval. It draws whole groups, such as texts, because the values of one group are alike.</summary>
public static class Bootstrap
{
    /// <summary>One in as many is the smallest p value that can be seen, and Holm asks for less than one in a thousand.</summary>
    private const int QuantileDraws = 10_000;

    /// <summary>Any statistic, in its own unit. The seed is fixed, so the same data give the same interval.</summary>
    /// <param name="draws">0 or more. Without any, the interval is the value itself.</param>
    /// <param name="statistic">Gets how often each group was drawn.</param>
    public static Paired Of(int groups, int draws, Func<int[], double> statistic)
    {
        var random = new Random(1);
        var drawn = new int[groups];
        Array.Fill(drawn, 1);
        var value = statistic(drawn);
        var values = new double[draws];
        for (var draw = 0; draw < draws; draw++)
        {
            Array.Clear(drawn);
            for (var i = 0; i < groups; i++)
                drawn[random.Next(groups)]++;
            values[draw] = statistic(drawn);
        }
        return new(groups, value, values.Quantile(0.025, value), values.Quantile(0.975, value), (1 + values.Count(v => v <= 0)) / (draws + 1.0));
    }

    /// <summary>How much smaller a quantile of all values is in <paramref name="with"/>.</summary>
    /// <param name="now">The values of each group. <paramref name="with"/> has the same groups in the same order.</param>
    /// <param name="share">0 to 1.</param>
    public static Paired OfQuantile(IReadOnlyList<IReadOnlyList<double>> now, IReadOnlyList<IReadOnlyList<double>> with, double share)
    {
        var (before, after) = (new Pool(now), new Pool(with));
        return Of(now.Count, QuantileDraws, drawn => before.Quantile(drawn, share) - after.Quantile(drawn, share));
    }

    /// <summary>All values with their groups, largest first. They are sorted once, so a high quantile of a draw is a few steps from the top.</summary>
    private sealed class Pool(IReadOnlyList<IReadOnlyList<double>> groups)
    {
        private readonly (double Value, int Group)[] _values = [.. groups.SelectMany((values, group) => values.Select(value => (value, group))).OrderByDescending(v => v.value)];

        public double Quantile(int[] drawn, double share)
        {
            var count = 0;
            for (var group = 0; group < drawn.Length; group++)
                count += drawn[group] * groups[group].Count;
            var above = count - Quantiles.Index(count, share);
            foreach (var (value, group) in _values)
                if ((above -= drawn[group]) <= 0 && drawn[group] > 0)
                    return value;
            return 0;
        }
    }
}
