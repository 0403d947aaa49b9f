using System.Numerics;
using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using Mesh.Learning.Questions;

namespace Mesh.Swarm.Units;

/// <summary>Vectors of signed bytes, of which only the direction counts.</summary>
internal static class Embeddings
{
    public static void Check(byte[] embedding)
    {
        if (embedding.Length != Question.Size)
            throw new ArgumentException($"An embedding has {Question.Size} numbers, not {embedding.Length}.");
    }

    /// <summary>With length 1, or all 0.</summary>
    public static void Unpack(ReadOnlySpan<byte> embedding, Span<float> direction)
    {
        TensorPrimitives.ConvertTruncating(MemoryMarshal.Cast<byte, sbyte>(embedding), direction);
        if (TensorPrimitives.Norm(direction) is > 0 and var length)
            TensorPrimitives.Divide(direction, length, direction);
    }

    public static byte[] Pack(ReadOnlySpan<float> vector)
    {
        var most = Math.Abs(TensorPrimitives.MaxMagnitude(vector));
        var bytes = new byte[vector.Length];
        for (var i = 0; most > 0 && i < bytes.Length; i++)
            bytes[i] = (byte)(sbyte)MathF.Round(vector[i] / most * sbyte.MaxValue);
        return bytes;
    }

    /// <summary>Of two vectors of the same length, a multiple of 64; 0 if one of them is all 0.</summary>
    public static float Cosine(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        MathF.Sqrt((float)Dot(one, one) * Dot(other, other)) is > 0 and var lengths ? Dot(one, other) / lengths : 0;

    private static int Dot(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var left = MemoryMarshal.Cast<byte, Vector<sbyte>>(one);
        var right = MemoryMarshal.Cast<byte, Vector<sbyte>>(other);
        var sum = Vector<int>.Zero;
        for (var i = 0; i < left.Length; i++)
        {
            var (low, high) = (Vector.WidenLower(left[i]) * Vector.WidenLower(right[i]), Vector.WidenUpper(left[i]) * Vector.WidenUpper(right[i]));
            sum += Vector.WidenLower(low) + Vector.WidenUpper(low) + Vector.WidenLower(high) + Vector.WidenUpper(high);
        }
        return Vector.Sum(sum);
    }
}
