using System.Numerics;
using System.Numerics.Tensors;

namespace Mesh.Memory.Vectors;

/// <summary>The direction of a vector, in one byte for each number.</summary>
internal sealed class Embedding
{
    public const int MaxWidth = 8192;

    private readonly sbyte[] _values;
    private readonly float _scale;

    public Embedding(float[] vector)
    {
        var max = Math.Abs(TensorPrimitives.MaxMagnitude<float>(vector));
        _values = Array.ConvertAll(vector, value => max > 0 ? (sbyte)MathF.Round(value / max * sbyte.MaxValue) : default);
        _scale = 1 / MathF.Sqrt(Math.Max(1, Dot(_values, _values)));
    }

    public int Width => _values.Length;

    public float Cosine(Embedding other) => Dot(_values, other._values) * _scale * other._scale;

    public float[] Minus(Embedding other) => [.. _values.Zip(other._values, (one, second) => one * _scale - second * other._scale)];

    private static int Dot(sbyte[] one, sbyte[] other)
    {
        var (sums, at) = (Vector<int>.Zero, 0);
        for (; at <= one.Length - Vector<sbyte>.Count; at += Vector<sbyte>.Count)
        {
            Vector.Widen(new Vector<sbyte>(one, at), out var a, out var b);
            Vector.Widen(new Vector<sbyte>(other, at), out var c, out var d);
            // Twice 127 squared fits 16 bits.
            Vector.Widen(a * c + b * d, out var low, out var high);
            sums += low + high;
        }
        var sum = Vector.Sum(sums);
        for (; at < one.Length; at++)
            sum += one[at] * other[at];
        return sum;
    }
}
