using System.Runtime.InteropServices;
using Mesh.Contracts.Images;
using SkiaSharp;

namespace Mesh.Inference.Images.Pictures;

/// <summary>Decodes an image, or the first frame of an animation. Colour profiles are ignored, as in llama-server.</summary>
internal static unsafe class PictureDecoder
{
    /// <summary>A larger image is scaled down. No projector reads more.</summary>
    public const int MaxPixels = 4096 * 4096;

    /// <exception cref="ImageException">The message has the cause.</exception>
    public static Picture Decode(ReadOnlyMemory<byte> file) => Decode(file, MaxPixels);

    internal static Picture Decode(ReadOnlyMemory<byte> file, int maxPixels)
    {
        // This also keeps files from Skia's other decoders.
        ImageHeader.Check(file.Span);
        SkiaLibrary.Load();
        var format = ImageHeader.Format(file.Span);
        using var pinned = file.Pin();
        using var data = SKData.Create((nint)pinned.Pointer, file.Length);
        using var codec = SKCodec.Create(data) ?? throw Broken(format);
        // A GIF's first frame may be larger than its header says.
        ImageHeader.CheckPixels(codec.Info.Width, codec.Info.Height);
        if (codec.EncodedFormat == SKEncodedImageFormat.Jpeg && LacksScans(file.Span))
            throw CutOff(format);

        var size = DecodedSize(codec, maxPixels);
        var picture = new PictureBuilder(size.Width, size.Height, codec.EncodedOrigin, maxPixels);
        return Read(codec, new(size.Width, size.Height, SKColorType.Rgba8888, SKAlphaType.Unpremul), picture, maxPixels) switch
        {
            SKCodecResult.Success => picture.Build(),
            SKCodecResult.IncompleteInput => throw CutOff(format),
            _ => throw Broken(format),
        };
    }

    // JPEG scales by eighths while it decodes, and WebP can too. Skia would scale a GIF by dropping pixels.
    private static SKSizeI DecodedSize(SKCodec codec, int maxPixels)
    {
        var size = codec.Info.Size;
        if (codec.EncodedFormat is not (SKEncodedImageFormat.Jpeg or SKEncodedImageFormat.Webp))
            return size;
        for (var eighths = 7; eighths > 0 && (long)size.Width * size.Height > maxPixels; eighths--)
            size = codec.GetScaledDimensions(eighths / 8f);
        return size;
    }

    // A large PNG is read in bands, to bound the memory. Each band inflates the rows above it again, so they are few.
    private static SKCodecResult Read(SKCodec codec, SKImageInfo info, PictureBuilder picture, int maxPixels)
    {
        var band = codec.EncodedFormat == SKEncodedImageFormat.Png ? Math.Clamp(2 * maxPixels / info.Width, 1, info.Height) : info.Height;
        // Native memory goes back to the system at once, before the projector needs its own.
        var pixels = (byte*)NativeMemory.AllocZeroed((nuint)band, (nuint)info.RowBytes);
        try
        {
            for (var top = 0; top < info.Height; top += band)
            {
                var rows = Math.Min(band, info.Height - top);
                var result = rows == info.Height ? codec.GetPixels(info, (nint)pixels) : ReadBand(codec, info, (nint)pixels, top, rows);
                if (result != SKCodecResult.Success)
                    return result;
                for (var row = 0; row < rows; row++)
                    picture.AddRow(new(pixels + (long)row * info.RowBytes, info.RowBytes));
            }
            return SKCodecResult.Success;
        }
        finally
        {
            NativeMemory.Free(pixels);
        }
    }

    private static SKCodecResult ReadBand(SKCodec codec, SKImageInfo info, nint pixels, int top, int rows)
    {
        var started = codec.StartIncrementalDecode(info, pixels, info.RowBytes, new SKCodecOptions(SKRectI.Create(0, top, info.Width, rows)));
        return started == SKCodecResult.Success ? codec.IncrementalDecode() : started;
    }

    // Skia takes the first scans of a progressive JPEG for the whole. Only the end marker tells, and phones put more data after it.
    private static bool LacksScans(ReadOnlySpan<byte> jpeg)
    {
        var isProgressive = false;
        while (jpeg.IndexOf((byte)0xFF) is >= 0 and var at && jpeg[(at + 1)..] is [var marker, .. var rest])
        {
            if (marker == 0xD9)
                return false;
            isProgressive |= marker is 0xC2 or 0xCA;
            var hasLength = marker is not (0 or 1 or 0xFF or (>= 0xD0 and <= 0xD8));
            jpeg = hasLength && rest is [var high, var low, ..] ? rest[Math.Min(high << 8 | low, rest.Length)..] : jpeg[(at + 1)..];
        }
        return isProgressive;
    }

    private static ImageException CutOff(string format) => new($"The {format} image is cut off or damaged. Send the whole file, or save it again.");

    private static ImageException Broken(string format) => new($"The {format} image is damaged, or of a rare kind that cannot be decoded. Save it again as PNG or JPEG.");
}
