using System.Runtime.CompilerServices;
using SkiaSharp;

namespace Mesh.Inference.Images.Pictures;

/// <summary>Makes a picture of a decoder's rows in one pass: lays them over white, averages squares of pixels if they are too many, and turns them upright.</summary>
internal sealed class PictureBuilder
{
    private readonly int _sourceWidth, _sourceHeight, _factor, _width, _height;

    // Where the first pixel goes in the picture, and how far from it the next column and the next row are. In pixels.
    private readonly int _first, _columnStep, _rowStep;
    private readonly bool _isSideways;
    private readonly byte[] _rgb;
    private readonly int[] _sums;
    private int _rows;

    public PictureBuilder(int width, int height, SKEncodedOrigin origin, int maxPixels)
    {
        var (w, h, factor) = (width, height, 1);
        while ((long)w * h > maxPixels)
        {
            factor++;
            (w, h) = ((width + factor - 1) / factor, (height + factor - 1) / factor);
        }
        (_sourceWidth, _sourceHeight, _factor, _width, _height) = (width, height, factor, w, h);
        (_first, _columnStep, _rowStep, _isSideways) = origin switch
        {
            SKEncodedOrigin.TopRight => (w - 1, -1, w, false),
            SKEncodedOrigin.BottomRight => (w * h - 1, -1, -w, false),
            SKEncodedOrigin.BottomLeft => (w * (h - 1), 1, -w, false),
            SKEncodedOrigin.LeftTop => (0, h, 1, true),
            SKEncodedOrigin.RightTop => (h - 1, h, -1, true),
            SKEncodedOrigin.RightBottom => (w * h - 1, -h, -1, true),
            SKEncodedOrigin.LeftBottom => (h * (w - 1), -h, 1, true),
            _ => (0, 1, w, false),
        };
        _rgb = new byte[3 * w * h];
        _sums = factor == 1 ? [] : new int[3 * w];
    }

    /// <param name="rgba">Not premultiplied.</param>
    public void AddRow(ReadOnlySpan<byte> rgba)
    {
        var (row, within) = Math.DivRem(_rows++, _factor);
        var at = 3 * (_first + row * _rowStep);
        if (_factor == 1)
        {
            Copy(rgba, at);
            return;
        }
        Sum(rgba);
        if (within == _factor - 1 || _rows == _sourceHeight)
            Average(within + 1, at);
    }

    public Picture Build() => _isSideways ? new(_height, _width, _rgb) : new(_width, _height, _rgb);

    // These run too seldom for the runtime to optimize them by itself.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Copy(ReadOnlySpan<byte> rgba, int at)
    {
        for (var i = 0; i < rgba.Length; i += 4, at += 3 * _columnStep)
            for (var channel = 0; channel < 3; channel++)
                _rgb[at + channel] = OverWhite(rgba[i + channel], rgba[i + 3]);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Sum(ReadOnlySpan<byte> rgba)
    {
        for (int at = 0, i = 0; at < _sums.Length; at += 3)
            for (var end = Math.Min(i + 4 * _factor, rgba.Length); i < end; i += 4)
                for (var channel = 0; channel < 3; channel++)
                    _sums[at + channel] += OverWhite(rgba[i + channel], rgba[i + 3]);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Average(int rows, int at)
    {
        for (var x = 0; x < _width; x++, at += 3 * _columnStep)
        {
            var count = rows * Math.Min(_factor, _sourceWidth - x * _factor);
            for (var channel = 0; channel < 3; channel++)
                _rgb[at + channel] = (byte)((_sums[3 * x + channel] + count / 2) / count);
        }
        Array.Clear(_sums);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte OverWhite(byte value, byte alpha) => alpha == 255 ? value : (byte)((value * alpha + 127) / 255 + 255 - alpha);
}
