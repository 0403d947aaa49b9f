using Mesh.Kernels.Products;

namespace Mesh.Kernels.Tests.Products;

/// <summary>The types of GGUF, one weight at a time and in double precision.</summary>
internal static class ExactWeights
{
    private static readonly int[] Levels = [-127, -104, -83, -65, -49, -35, -22, -10, 1, 13, 25, 38, 53, 69, 89, 113];
    private static readonly double[] Fours = [0, 0.5, 1, 1.5, 2, 3, 4, 6];

    /// <summary>A block's weights and bytes, and where it has numbers in half precision.</summary>
    public static (int Length, int Bytes, int[] Halves) Block(WeightType type) => type switch
    {
        WeightType.Q4_0 or WeightType.IQ4_NL => (32, 18, [0]),
        WeightType.Q4_1 => (32, 20, [0, 2]),
        WeightType.Q5_0 => (32, 22, [0]),
        WeightType.Q8_0 => (32, 34, [0]),
        WeightType.MXFP4 => (32, 17, []),
        WeightType.Q4_K => (256, 144, [0, 2]),
        WeightType.Q5_K => (256, 176, [0, 2]),
        WeightType.Q6_K => (256, 210, [208]),
        _ => (256, 136, [0]),
    };

    /// <summary>Random blocks. One in three repeats a byte that gives the least or the greatest codes and factors of some type.</summary>
    public static byte[] Draw(WeightType type, int blocks, Random random)
    {
        var (_, size, halves) = Block(type);
        var bytes = new byte[blocks * size];
        random.NextBytes(bytes);
        for (var at = 0; at < bytes.Length; at += size)
        {
            if (random.Next(3) == 0)
                bytes.AsSpan(at, size).Fill(random.GetItems<byte>([0x00, 0xff, 0x80, 0x7f, 0x77], 1)[0]);
            // From subnormal to large.
            var magnitude = Math.Pow(2, random.Next(4) == 0 ? random.Next(-24, 4) : -6);
            foreach (var half in halves)
                BitConverter.TryWriteBytes(bytes.AsSpan(at + half), (Half)(magnitude * (random.NextDouble() * 2 - 1)));
            if (type == WeightType.MXFP4)
                bytes[at] = (byte)(127 + Math.Log2(magnitude) + random.Next(3));
        }
        return bytes;
    }

    /// <summary>The two terms whose sum is a weight.</summary>
    public static (double Scaled, double Offset) Weight(WeightType type, ReadOnlySpan<byte> block, int index)
    {
        var (group, inGroup) = Math.DivRem(index, 32);
        switch (type)
        {
            case WeightType.Q4_0:
                return (HalfAt(block, 0) * (Nibble(block[2..], index) - 8), 0);
            case WeightType.Q4_1:
                return (HalfAt(block, 0) * Nibble(block[4..], index), HalfAt(block, 2));
            case WeightType.Q5_0:
                return (HalfAt(block, 0) * (Nibble(block[6..], index) + 16 * Bits(block[2 + index / 8], index % 8, 1) - 16), 0);
            case WeightType.Q8_0:
                return (HalfAt(block, 0) * (sbyte)block[2 + index], 0);
            case WeightType.IQ4_NL:
                return (HalfAt(block, 0) * Levels[Nibble(block[2..], index)], 0);
            case WeightType.MXFP4:
                var four = Nibble(block[1..], index);
                return (Math.Pow(2, block[0] - 127) * Fours[four % 8] * (four < 8 ? 1 : -1), 0);
            case WeightType.IQ4_XS:
                var factor = Bits(block[4 + group / 2], group % 2 * 4, 4) + 16 * Bits(block[2 + group / 4], group % 4 * 2, 2) - 32;
                return (HalfAt(block, 0) * factor * Levels[Nibble(block[(8 + 16 * group)..], inGroup)], 0);
            case WeightType.Q6_K:
                var low = Bits(block[group / 4 * 64 + group % 2 * 32 + inGroup], group % 4 / 2 * 4, 4);
                var high = Bits(block[128 + group / 4 * 32 + inGroup], group % 4 * 2, 2);
                return (HalfAt(block, 208) * (sbyte)block[192 + index / 16] * (low + 16 * high - 32), 0);
            default:
                var code = Bits(block[block.Length - 128 + group / 2 * 32 + inGroup], group % 2 * 4, 4);
                code += type == WeightType.Q5_K ? 16 * Bits(block[16 + inGroup], group, 1) : 0;
                return (HalfAt(block, 0) * SixBits(block, group, 0) * code, -HalfAt(block, 2) * SixBits(block, group, 4));
        }
    }

    /// <param name="place">0 for a group's factor, 4 for its minimum.</param>
    private static int SixBits(ReadOnlySpan<byte> block, int group, int place) =>
        group < 4 ? Bits(block[4 + place + group], 0, 6) : Bits(block[8 + group], place, 4) + 16 * Bits(block[place + group], 6, 2);

    private static int Nibble(ReadOnlySpan<byte> sixteen, int index) => Bits(sixteen[index % 16], index / 16 * 4, 4);

    private static int Bits(byte value, int first, int count) => value / (1 << first) % (1 << count);

    private static double HalfAt(ReadOnlySpan<byte> block, int at) => (double)BitConverter.ToHalf(block[at..]);
}
