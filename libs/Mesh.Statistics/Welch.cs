namespace Mesh.Statistics;

/// <summary>Welch's t test (1947) of two means that are not paired: each side has its own variance.</summary>
public static class Welch
{
    /// <summary>How much smaller the second mean is. The result counts the samples of the second side.</summary>
    /// <param name="confidence">Of the two-sided interval, above 0 and below 1.</param>
    public static Paired Of(Sample first, Sample second, double confidence = Critical.UsualConfidence)
    {
        var (a, b, fewest) = (first.SquaredError, second.SquaredError, Math.Min(first.Count, second.Count) - 1);
        // Satterthwaite's degrees of freedom are never fewer than those of the smaller side, except by rounding.
        var degrees = fewest >= 1 && a + b > 0 ? Math.Max(fewest, (a + b) * (a + b) / (a * a / (first.Count - 1) + b * b / (second.Count - 1))) : fewest;
        return Paired.ByStudent(int.CreateSaturating(second.Count), first.Mean - second.Mean, Math.Sqrt(a + b), degrees, confidence);
    }
}
