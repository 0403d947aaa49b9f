using Mesh.Inference.Chains;

namespace Mesh.Inference.Tests.Chains;

public sealed class RowFormatTests
{
    private static readonly RowFormat Format = new(Width: 4096, IsExact: false);

    [Theory, InlineData(0f), InlineData(1e-12f), InlineData(1f), InlineData(800_000f)]
    public void A_row_takes_two_bytes_a_number_and_keeps_eleven_bits_at_any_scale(float largest)
    {
        var random = new Random(1);
        float[] row = [largest, .. Enumerable.Range(1, Format.Width - 1).Select(_ => largest * -MathF.Pow(10, -7 * random.NextSingle()))];
        var (bytes, read) = (new byte[2 * Format.Width + 4], new float[Format.Width]);
        Assert.True(Format.Write(row, new float[Format.Width], bytes));
        Assert.Equal(1, Format.Count(bytes));
        Format.Read(bytes, read);
        Assert.All(row.Zip(read), pair => Assert.Equal(pair.First, pair.Second, Math.Abs(pair.First) / 2048));
    }

    [Theory, InlineData(float.NaN), InlineData(float.NegativeInfinity)]
    public void A_row_with_a_number_that_is_not_finite_is_not_sent(float number)
    {
        var row = new float[Format.Width];
        row[100] = number;
        Assert.False(Format.Write(row, new float[Format.Width], new byte[Format.Bytes]));
    }
}
