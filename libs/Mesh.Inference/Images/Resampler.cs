using System.Numerics.Tensors;
using Mesh.Inference.Images.Pictures;

namespace Mesh.Inference.Images;

/// <summary>The number is the filter's radius in pixels.</summary>
internal enum ResampleFilter
{
    Bilinear = 1,

    /// <summary>Keys' cubic convolution with a = -0.5 (IEEE Transactions on ASSP 29, 1981).</summary>
    Bicubic = 2,
}

/// <summary>
/// Scales a picture to the pixels that Pillow gives, with which the models were trained: rows first, then columns, with a filter that widens as the picture shrinks.
/// Skia's filters do not widen, and give other pixels.
/// </summary>
internal static class Resampler
{
    /// <summary>The weights are fixed-point numbers with so many bits of fraction.</summary>
    private const int Bits = 22, Half = 1 << (Bits - 1);

    public static Picture Resize(Picture picture, int width, int height, ResampleFilter filter)
    {
        if (width != picture.Width)
            picture = ResizeRows(picture, Taps(picture.Width, width, filter));
        return height == picture.Height ? picture : ResizeColumns(picture, Taps(picture.Height, height, filter));
    }

    private static Picture ResizeRows(Picture picture, (int First, int[] Weights)[] taps)
    {
        var (target, at) = (new byte[3 * taps.Length * picture.Height], 0);
        var source = picture.Rgb.Span;
        for (var y = 0; y < picture.Height; y++)
            foreach (var (first, weights) in taps)
            {
                var (red, green, blue, from) = (Half, Half, Half, 3 * (y * picture.Width + first));
                foreach (var weight in weights)
                    (red, green, blue) = (red + weight * source[from++], green + weight * source[from++], blue + weight * source[from++]);
                (target[at++], target[at++], target[at++]) = (Level(red), Level(green), Level(blue));
            }
        return new(taps.Length, picture.Height, target);
    }

    private static Picture ResizeColumns(Picture picture, (int First, int[] Weights)[] taps)
    {
        var stride = 3 * picture.Width;
        var (target, at, sums, row) = (new byte[stride * taps.Length], 0, new int[stride], new int[stride]);
        foreach (var (first, weights) in taps)
        {
            Array.Fill(sums, Half);
            for (var i = 0; i < weights.Length; i++)
            {
                TensorPrimitives.ConvertTruncating<byte, int>(picture.Rgb.Span.Slice((first + i) * stride, stride), row);
                TensorPrimitives.MultiplyAdd<int>(row, weights[i], sums, sums);
            }
            foreach (var sum in sums)
                target[at++] = Level(sum);
        }
        return new(picture.Width, taps.Length, target);
    }

    /// <summary>For each pixel of the result, the first pixel that it is made of, and the weights from there on.</summary>
    private static (int First, int[] Weights)[] Taps(int from, int to, ResampleFilter filter) => [.. Enumerable.Range(0, to).Select(pixel =>
    {
        var step = (double)from / to;
        var (middle, stretch) = ((pixel + 0.5) * step, Math.Max(1, step));
        var (first, end) = (Math.Max(0, (int)(middle - (int)filter * stretch + 0.5)), Math.Min(from, (int)(middle + (int)filter * stretch + 0.5)));
        var weights = Enumerable.Range(first, end - first).Select(source => Weight(filter, Math.Abs(source + 0.5 - middle) / stretch)).ToArray();
        var total = weights.Sum();
        return (first, Array.ConvertAll(weights, weight => (int)Math.Round(weight / total * (1 << Bits), MidpointRounding.AwayFromZero)));
    })];

    private static double Weight(ResampleFilter filter, double x) =>
        x >= (int)filter ? 0 : filter == ResampleFilter.Bilinear ? 1 - x : x < 1 ? 1 + x * x * (1.5 * x - 2.5) : -0.5 * (x - 1) * (x - 2) * (x - 2);

    private static byte Level(int sum) => (byte)Math.Clamp(sum >> Bits, 0, byte.MaxValue);
}
