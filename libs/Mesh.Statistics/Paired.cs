using MathNet.Numerics.Distributions;

namespace Mesh.Statistics;

/// <summary>A gain with its interval, in the unit of the values. With fewer than two samples the interval is infinite.</summary>
/// <param name="Chance">The one-sided p value of a gain above 0, from 0 to 1; 1 with fewer than two samples.</param>
public readonly record struct Paired(int Samples, double Mean, double Low, double High, double Chance)
{
    /// <summary>Student's paired t test (1908), with a 95 % interval.</summary>
    /// <param name="gains">One for each pair; positive is better.</param>
    public static Paired Of(IReadOnlyList<double> gains)
    {
        var sample = Sample.Of(gains);
        return ByStudent(gains.Count, sample.Mean, Math.Sqrt(sample.SquaredError), gains.Count - 1, Critical.UsualConfidence);
    }

    internal static Paired ByStudent(int samples, double mean, double error, double degrees, double confidence)
    {
        if (!(degrees >= 1))
            return new(samples, mean, double.NegativeInfinity, double.PositiveInfinity, 1);
        // Values that are all equal, as in two runs of the same settings, have no spread to test against.
        if (error == 0)
            return new(samples, mean, mean, mean, mean > 0 ? 0 : 1);
        var half = Critical.T(degrees, confidence) * error;
        return new(samples, mean, mean - half, mean + half, 1 - StudentT.CDF(0, 1, degrees, mean / error));
    }
}
