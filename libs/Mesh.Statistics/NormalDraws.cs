namespace Mesh.Statistics;

public static class NormalDraws
{
    /// <summary>
    /// One draw with mean 0 and variance 1 (Box and Muller 1958). It always takes two uniform numbers, which seeded runs rely on; MathNet's polar method does not.
    /// </summary>
    public static double NextNormal(this Random random) => Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(2 * Math.PI * random.NextDouble());
}
