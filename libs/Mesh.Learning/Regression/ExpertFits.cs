using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>What a regression expects of one answer.</summary>
/// <param name="Advantage">The reward above the expert's baseline.</param>
/// <param name="Variance">See <see cref="Ridge.Variance"/>.</param>
/// <param name="Unrated">The variance without any lesson, above 0.</param>
internal readonly record struct Forecast(double Advantage, double Variance, double Unrated)
{
    /// <summary>0 where no lesson bears on the question; it grows with their number.</summary>
    private double Evidence => Math.Max(0, Unrated / Variance - 1);

    /// <summary>
    /// Joins two regressions that had different lessons, as the Bayesian committee machine does (Tresp 2000): their evidence adds up, and the prior counts once.
    /// So many ratings outweigh few, whichever regression has them, and one that knows nothing of the question changes nothing.
    /// </summary>
    public Forecast With(Forecast other)
    {
        var evidence = Evidence + other.Evidence;
        var unrated = evidence == 0 ? Unrated : (Evidence * Unrated + other.Evidence * other.Unrated) / evidence;
        return new(((1 + Evidence) * Advantage + (1 + other.Evidence) * other.Advantage) / (1 + evidence), unrated / (1 + evidence), unrated);
    }
}

/// <summary>The solved regressions of all experts over one set of features.</summary>
internal sealed class ExpertFits
{
    public const double Penalty = 6;

    /// <summary>A baseline begins with so many lessons of reward 0.</summary>
    private const double NeutralLessons = 3;

    private readonly Dictionary<string, Fit> _experts;
    private readonly Ridge _all;
    private readonly Fit _unknown;

    /// <param name="whole">All sums, of which <paramref name="sums"/> are a part. Baselines come from them, so that all parts have the same.</param>
    public ExpertFits(Sums sums, Sums whole)
    {
        var all = TotalOf(whole);
        (_all, _unknown) = (new(TotalOf(sums), Penalty), FitOf(new(), all));
        _experts = whole.Experts.ToDictionary(e => e.Key, e => FitOf(sums.Experts.GetValueOrDefault(e.Key) ?? new(), all.Minus(e.Value)));
    }

    public double Predict(string expert, ReadOnlySpan<float> features) => _experts.GetValueOrDefault(expert, _unknown).Ridge.Predict(features);

    public Forecast Of(string expert, ReadOnlySpan<float> features)
    {
        var (ridge, baseline) = _experts.GetValueOrDefault(expert, _unknown);
        return new(ridge.Predict(features) - baseline, ridge.Variance(features), SquaredLength(features) / Penalty);
    }

    /// <summary>How much all experts' lessons together bear on a question. It has no advantage.</summary>
    public Forecast OfAll(ReadOnlySpan<float> features) => new(0, _all.Variance(features), _unknown.Ridge.Variance(features));

    private static ExpertSums TotalOf(Sums sums) => sums.Experts.Values.Aggregate(new ExpertSums(), (sum, one) => sum.Plus(one));

    /// <summary>
    /// The baseline is the other experts' mean reward where that is below 0. Where people give only thumbs down, it comes to -1, and the thumbs say nothing
    /// against the expert that answers most. It is never above 0, or an untried expert would push aside one that is merely right less often than the rest.
    /// </summary>
    private static Fit FitOf(ExpertSums own, ExpertSums others)
    {
        var baseline = Math.Clamp(others.B(0) / Features.Constant / (Math.Max(0, others.Weight) + NeutralLessons), -1, 0);
        Span<double> centre = stackalloc double[Features.Count];
        centre[0] = baseline / Features.Constant;
        return new(new(own, Penalty, centre), baseline);
    }

    private static double SquaredLength(ReadOnlySpan<float> features)
    {
        var sum = 0.0;
        foreach (var feature in features)
            sum += feature * feature;
        return sum;
    }

    /// <param name="Baseline">The reward that it predicts where it has no feedback.</param>
    private sealed record Fit(Ridge Ridge, double Baseline);
}
