namespace Mesh.Simulation.Pictures;

/// <param name="Lines">1 to 3, each with at least one point.</param>
public sealed record Chart(string Title, Axis X, Axis Y, IReadOnlyList<Series> Lines);

public sealed record Series(string Name, IReadOnlyList<(double X, double Y)> Points);

/// <param name="Name">With its unit.</param>
/// <param name="IsLogarithmic">Then all values must be above 0. Otherwise the axis starts at 0.</param>
public sealed record Axis(string Name, bool IsLogarithmic = false)
{
    /// <summary>Round values, at least two, from below the least value to above the greatest.</summary>
    internal double[] Ticks(IReadOnlyList<double> values)
    {
        if (!IsLogarithmic)
        {
            var most = values.Max() is > 0 and var greatest ? greatest : 1;
            var power = Math.Pow(10, Math.Floor(Math.Log10(most / 5)));
            var step = power * new[] { 1, 2, 5, 10 }.First(factor => most / (factor * power) <= 6);
            return [.. Enumerable.Range(0, (int)Math.Ceiling(most / step) + 1).Select(i => i * step)];
        }
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(values.Min());
        var first = (int)Math.Floor(Math.Log10(values.Min()));
        return [.. Enumerable.Range(first, Math.Max(1, (int)Math.Ceiling(Math.Log10(values.Max())) - first) + 1).Select(exponent => Math.Pow(10, exponent))];
    }

    /// <summary>0 at the first tick, 1 at the last.</summary>
    internal double Share(double value, double[] ticks) => IsLogarithmic ? Math.Log(value / ticks[0]) / Math.Log(ticks[^1] / ticks[0]) : value / ticks[^1];
}
