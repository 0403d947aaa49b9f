using MathNet.Numerics.Distributions;

namespace Mesh.Statistics;

/// <summary>How many standard errors a two-sided interval reaches to either side. A confidence is above 0 and below 1.</summary>
public static class Critical
{
    public const double UsualConfidence = 0.95;

    /// <summary>Of the normal distribution: 1.96 at the usual confidence.</summary>
    public static double Z(double confidence = UsualConfidence) => Normal.InvCDF(0, 1, (1 + confidence) / 2);

    /// <summary>Of Student's t distribution (1908), for a standard error that is itself estimated.</summary>
    /// <param name="degrees">Degrees of freedom, whole or not. Below 1 the result is NaN.</param>
    public static double T(double degrees, double confidence = UsualConfidence) => degrees >= 1 ? StudentT.InvCDF(0, 1, degrees, (1 + confidence) / 2) : double.NaN;
}
