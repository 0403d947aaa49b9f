using Mesh.Contracts.Images;
using Mesh.Inference.Images.Pictures;
using SkiaSharp;

namespace Mesh.Inference.Images;

/// <summary>The child process that decodes one image for another server. A crash on a user's file ends only this process.</summary>
public static class ConverterProgram
{
    /// <summary>A picture that takes more is a photo, and becomes a JPEG.</summary>
    private const int MaxPngBytes = 4 << 20;

    /// <summary>Reads the file from standard input, and writes the new one to standard output, or nothing if the file will do.</summary>
    /// <returns>0; 2 if the file is broken, or 1 without a decoder. Standard output then has the reason.</returns>
    public static int Run(int maxPixels)
    {
        using var input = new MemoryStream();
        using var output = Console.OpenStandardOutput();
        Console.OpenStandardInput().CopyTo(input);
        try
        {
            output.Write(Convert(input.ToArray(), maxPixels));
            return 0;
        }
        catch (ImageException fault)
        {
            Console.Write(fault.Message);
            return fault.IsInvalid ? 2 : 1;
        }
    }

    private static byte[] Convert(byte[] file, int maxPixels)
    {
        var picture = PictureDecoder.Decode(file);
        using var codec = SKCodec.Create(new MemoryStream(file));
        if (Math.Sqrt((double)maxPixels / picture.Width / picture.Height) is < 1 and var scale)
            picture = Resampler.Resize(
                picture, Math.Max(1, (int)(picture.Width * scale)), Math.Max(1, (int)(picture.Height * scale)), ResampleFilter.Bicubic);
        else if (codec is { EncodedOrigin: SKEncodedOrigin.TopLeft, Info.IsOpaque: true } && ImageHeader.Format(file) is "PNG" or "JPEG")
            return [];
        using var bitmap = new SKBitmap(picture.Width, picture.Height, SKColorType.Rgba8888, SKAlphaType.Opaque);
        var pixels = bitmap.GetPixelSpan();
        var rgb = picture.Rgb.Span;
        for (int from = 0, to = 0; from < rgb.Length; from += 3, to += 4)
            (pixels[to], pixels[to + 1], pixels[to + 2], pixels[to + 3]) = (rgb[from], rgb[from + 1], rgb[from + 2], byte.MaxValue);
        // A phone's photo would take seconds as a PNG, only to be too large.
        var isPhoto = codec.EncodedFormat == SKEncodedImageFormat.Jpeg && rgb.Length > MaxPngBytes;
        using var png = isPhoto ? null : bitmap.Encode(SKEncodedImageFormat.Png, 100);
        using var jpeg = png?.Size <= MaxPngBytes ? null : bitmap.Encode(SKEncodedImageFormat.Jpeg, 95);
        return (jpeg ?? png)!.ToArray();
    }
}
