namespace Mesh.Statistics;

/// <summary>Quantiles without interpolation, so each is a value that was measured: of n sorted values, the one at index floor(share × n).</summary>
public static class Quantiles
{
    /// <summary>Of an even count, the upper of the two middle values. NaN of none.</summary>
    public static double Median(this IEnumerable<double> values) => values.Quantile(0.5);

    /// <param name="share">0 to 1.</param>
    public static double Quantile(this IEnumerable<double> values, double share, double ifEmpty = double.NaN)
    {
        double[] sorted = [.. values];
        Array.Sort(sorted);
        return sorted.Length == 0 ? ifEmpty : sorted[Index(sorted.Length, share)];
    }

    internal static int Index(int count, double share) => Math.Min(count - 1, (int)(share * count));
}
