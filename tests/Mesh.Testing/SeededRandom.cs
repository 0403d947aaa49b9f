namespace Mesh.Testing;

/// <summary>A seeded stand-in for <see cref="Random.Shared"/>, and like it safe for concurrent use.</summary>
public sealed class SeededRandom(int seed) : Random
{
    private readonly Random _random = new(seed);

    public override int Next() => (int)(Sample() * int.MaxValue);

    public override int Next(int minValue, int maxValue) => (int)(minValue + (long)(Sample() * ((long)maxValue - minValue)));

    public override void NextBytes(byte[] buffer) => NextBytes(buffer.AsSpan());

    /// <summary>The methods that are not overridden here draw through this one, or through <see cref="Next()"/>.</summary>
    protected override double Sample()
    {
        lock (_random)
            return _random.NextDouble();
    }
}
