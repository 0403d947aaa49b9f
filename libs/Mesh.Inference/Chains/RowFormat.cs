using System.Numerics.Tensors;
using System.Runtime.InteropServices;

namespace Mesh.Inference.Chains;

/// <summary>
/// One position's hidden state on the wire: a scale (f32), and <paramref name="Width"/> numbers (f16) that it multiplies. Gemma's states exceed the range of f16,
/// and a scale that is a power of two adds no rounding.
/// </summary>
/// <param name="IsExact">The numbers are f32, without a scale.</param>
public readonly record struct RowFormat(int Width, bool IsExact)
{
    /// <summary>The largest number of a row is scaled to at least 2 to this power, and to less than twice that.</summary>
    private const int Exponent = 14;

    /// <summary>Keeps the scale of a row of zeros a normal number.</summary>
    private const int MinExponent = -100;

    internal int Bytes => IsExact ? sizeof(float) * Width : sizeof(float) + 2 * Width;

    /// <param name="scratch">As long as the row.</param>
    /// <returns>False: a number is not finite.</returns>
    internal bool Write(ReadOnlySpan<float> row, Span<float> scratch, Span<byte> target)
    {
        var largest = TensorPrimitives.MaxMagnitude(row);
        if (!float.IsFinite(largest))
            return false;
        if (IsExact)
        {
            MemoryMarshal.AsBytes(row).CopyTo(target);
            return true;
        }
        var scale = MathF.ScaleB(1, Math.Max(MathF.ILogB(largest), MinExponent) - Exponent);
        MemoryMarshal.Write(target, in scale);
        TensorPrimitives.Multiply(row, 1 / scale, scratch);
        TensorPrimitives.ConvertToHalf(scratch, MemoryMarshal.Cast<byte, Half>(target[sizeof(float)..Bytes]));
        return true;
    }

    internal void Read(ReadOnlySpan<byte> source, Span<float> row)
    {
        if (IsExact)
        {
            source[..Bytes].CopyTo(MemoryMarshal.AsBytes(row));
            return;
        }
        TensorPrimitives.ConvertToSingle(MemoryMarshal.Cast<byte, Half>(source[sizeof(float)..Bytes]), row);
        TensorPrimitives.Multiply(row, MemoryMarshal.Read<float>(source), row);
    }

    /// <returns>How many rows these bytes are; 0 unless they are whole rows of finite numbers.</returns>
    internal int Count(ReadOnlySpan<byte> rows)
    {
        if (rows.Length % Bytes != 0)
            return 0;
        for (var rest = rows; !rest.IsEmpty; rest = rest[Bytes..])
            if (!IsFinite(rest[..Bytes]))
                return 0;
        return rows.Length / Bytes;
    }

    private bool IsFinite(ReadOnlySpan<byte> row)
    {
        if (IsExact)
            return float.IsFinite(TensorPrimitives.MaxMagnitude(MemoryMarshal.Cast<byte, float>(row)));
        // In an f16, infinity and NaN have all bits of the exponent set.
        var bits = MemoryMarshal.Cast<byte, ushort>(row[sizeof(float)..]);
        return float.IsFinite(MemoryMarshal.Read<float>(row) * (float)Half.MaxValue)
            && !bits.ContainsAnyInRange<ushort>(0x7C00, 0x7FFF) && !bits.ContainsAnyInRange<ushort>(0xFC00, 0xFFFF);
    }
}
