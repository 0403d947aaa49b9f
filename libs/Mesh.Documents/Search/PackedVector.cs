using System.Numerics;
using System.Numerics.Tensors;
using System.Runtime.InteropServices;

namespace Mesh.Documents.Search;

/// <summary>A direction, with a signed byte for each dimension. A search reads all vectors, so their size is its time.</summary>
/// <param name="values">From -127 to 127, and filled up with zeros to whole blocks.</param>
public readonly struct PackedVector(byte[] values)
{
    /// <summary>The widest register.</summary>
    private const int BlockBytes = 64;

    private readonly float _length = MathF.Sqrt(Dot(values, values));

    /// <summary>Null in the default, which is near to nothing.</summary>
    public byte[]? Values { get; } = values;

    /// <summary>The mean direction of these.</summary>
    public static PackedVector Of(IEnumerable<float[]> vectors)
    {
        var sum = new float[vectors.First().Length];
        foreach (var vector in vectors)
            TensorPrimitives.MultiplyAdd<float>(vector, 1 / Math.Max(TensorPrimitives.Norm<float>(vector), 1e-30f), sum, sum);
        var values = new byte[(sum.Length + BlockBytes - 1) / BlockBytes * BlockBytes];
        var scale = 127 / Math.Abs(TensorPrimitives.MaxMagnitude<float>(sum));
        for (var i = 0; i < sum.Length; i++)
            values[i] = (byte)sbyte.CreateSaturating(MathF.Round(sum[i] * scale));
        return new(values);
    }

    /// <returns>Not a number if one has no direction, or they are of different sizes.</returns>
    public float CosineTo(PackedVector other) =>
        Values is { } own && other.Values?.Length == own.Length ? Dot(own, other.Values) / (_length * other._length) : float.NaN;

    /// <summary>That of <see cref="TensorPrimitives"/> would overflow its bytes.</summary>
    private static int Dot(byte[] first, byte[] second)
    {
        var sum = Vector<int>.Zero;
        var others = MemoryMarshal.Cast<byte, Vector<sbyte>>(second.AsSpan());
        var blocks = MemoryMarshal.Cast<byte, Vector<sbyte>>(first.AsSpan());
        for (var i = 0; i < blocks.Length; i++)
        {
            var pairs = Vector.WidenLower(blocks[i]) * Vector.WidenLower(others[i]) + Vector.WidenUpper(blocks[i]) * Vector.WidenUpper(others[i]);
            sum += Vector.WidenLower(pairs) + Vector.WidenUpper(pairs);
        }
        return Vector.Sum(sum);
    }
}
