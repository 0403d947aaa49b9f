using System.Numerics.Tensors;

namespace Mesh.Training.Questions;

/// <summary>Gives every feature mean 0 and spread 1. Hidden states need that: they share one large direction, and a few of their numbers dwarf the rest.</summary>
internal sealed class Standardiser
{
    private readonly float[] _mean, _spread;

    /// <param name="rows">At least one; all of one length.</param>
    public Standardiser(IReadOnlyList<float[]> rows)
    {
        var (width, away) = (rows[0].Length, new float[rows[0].Length]);
        (_mean, _spread) = (new float[width], new float[width]);
        foreach (var row in rows)
            TensorPrimitives.MultiplyAdd(row, 1f / rows.Count, _mean, _mean);
        foreach (var row in rows)
        {
            TensorPrimitives.Subtract(row, _mean, away);
            TensorPrimitives.MultiplyAdd(away, away, _spread, _spread);
        }
        // A number that hardly varies would magnify the rounding of another processor.
        foreach (ref var spread in _spread.AsSpan())
            spread = MathF.Sqrt(spread / rows.Count) + 1e-3f / MathF.Sqrt(width);
    }

    public float[] Apply(ReadOnlySpan<float> row)
    {
        var scaled = new float[_mean.Length];
        TensorPrimitives.Subtract(row, _mean, scaled);
        TensorPrimitives.Divide(scaled, _spread, scaled);
        return scaled;
    }

    /// <summary>Turns weights of standardised features into weights of raw ones.</summary>
    /// <returns>What must be added to the bias.</returns>
    public float Unfold(ReadOnlySpan<float> weights, Span<float> raw)
    {
        TensorPrimitives.Divide(weights, _spread, raw);
        return -TensorPrimitives.Dot<float>(raw, _mean);
    }
}
