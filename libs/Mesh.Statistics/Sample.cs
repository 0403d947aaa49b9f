using MathNet.Numerics.Statistics;

namespace Mesh.Statistics;

/// <summary>What a test of means needs to know of some values.</summary>
/// <param name="Mean">In the unit of the values; 0 of none.</param>
/// <param name="Variance">Of one value, with n - 1 in the denominator; NaN below two values.</param>
public readonly record struct Sample(long Count, double Mean, double Variance)
{
    public static Sample Of(IReadOnlyList<double> values) => new(values.Count, values.Count == 0 ? 0 : values.Average(), values.Variance());

    /// <summary>The square of the mean's standard error.</summary>
    internal double SquaredError => Variance / Count;
}
