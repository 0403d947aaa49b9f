namespace Mesh.Statistics.Tests;

public sealed class IntervalTests
{
    [Fact]
    public void A_mean_has_Students_interval()
    {
        var interval = Interval.OfMean([1, 2, 3, 4, double.NaN]);
        Assert.Equal(3.182446 * Math.Sqrt(5.0 / 3 / 4), interval.Half, 1e-6);
        Assert.Equal(("2.5 ± 2.05", "+2.5 ± 2.1"), (interval.ToString(), interval.ToString("0.0", sign: true)));
        Assert.Equal(2.228, Interval.OfMean(Enumerable.Range(1, 11).Select(i => (double)i)).Half, 3);
    }

    [Fact]
    public void No_value_has_no_mean_and_one_has_no_interval() => Assert.Equal(("-", "7"), (Interval.OfMean([double.NaN]).ToString(), Interval.OfMean([7]).ToString()));

    /// <summary>An example of Newcombe (1998), "Two-sided confidence intervals for the single proportion".</summary>
    [Fact]
    public void A_share_has_Wilsons_interval()
    {
        var interval = Interval.OfShare(81.0 / 263, 263);
        Assert.Equal(0.2553, interval.Low, 4);
        Assert.Equal(0.3662, interval.High, 4);
    }

    [Fact]
    public void Pairs_that_always_agree_still_leave_doubt()
    {
        Assert.Equal(0, Interval.OfPairs(0, 0, 60).Mean);
        Assert.Equal(1.96 / 62, Interval.OfPairs(0, 0, 60).Half, 1e-6);
        Assert.True(Interval.OfPairs(12, 2, 60).Low > 0);
        Assert.True(Interval.OfPairs(7, 2, 60).Low < 0);
    }

    /// <summary>Five ones and five zeros have a standard error of 1/6, and Student's quantile for 9 degrees is 2.262.</summary>
    [Theory]
    [InlineData(5)]
    [InlineData(500)]
    public void More_seeds_do_not_make_up_for_few_questions(int seeds)
    {
        var interval = Of(seeds, 10, (_, question) => question % 2);
        Assert.Equal(0.5, interval.Mean);
        Assert.Equal(2.262 / 6, interval.Half, tolerance: 0.001);
    }

    [Fact]
    public void It_holds_the_true_mean_in_about_95_of_100_trials()
    {
        var random = new Random(1);
        Assert.InRange(Enumerable.Range(0, 400).Count(_ =>
        {
            var (ofSeed, ofQuestion) = (Noise(10), Noise(30));
            return Of(10, 30, (seed, question) => ofSeed[seed] + ofQuestion[question] + random.NextDouble() - 0.5) is { Low: < 0, High: > 0 };
        }), 372, 398);

        double[] Noise(int count) => [.. Enumerable.Range(0, count).Select(_ => random.NextDouble() - 0.5)];
    }

    [Fact]
    public void One_seed_or_no_value_gives_no_interval() => Assert.Equal((double.NaN, double.NaN), (Of(1, 10, (_, question) => question).Half, Interval.OfClusters([]).Half));

    private static Interval Of(int seeds, int questions, Func<int, int, double> value) =>
        Interval.OfClusters([.. from seed in Enumerable.Range(0, seeds) from question in Enumerable.Range(0, questions) select (seed, question, value(seed, question))]);
}
