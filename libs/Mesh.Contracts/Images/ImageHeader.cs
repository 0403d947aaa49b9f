using static System.Buffers.Binary.BinaryPrimitives;

namespace Mesh.Contracts.Images;

/// <summary>Reads an image's format and size without decoding it.</summary>
public static class ImageHeader
{
    private const string Formats = "PNG, JPEG, WebP, GIF or BMP";

    /// <exception cref="ImageException">The file is no PNG, JPEG, WebP, GIF or BMP within <see cref="ImageLimits"/>.</exception>
    public static void Check(ReadOnlySpan<byte> file)
    {
        CheckBytes(file.Length);
        var format = Format(file);
        var (width, height) = format switch
        {
            "PNG" => Png(file),
            "JPEG" => Jpeg(file),
            "WebP" => WebP(file),
            "GIF" => Gif(file),
            _ => Bmp(file),
        };
        if (width <= 0 || height <= 0)
            throw new ImageException($"The image's {format} header is broken or cut off. Send the whole file, or save it again.");

        CheckPixels(width, height);
    }

    /// <exception cref="ImageException">A file of this length is too large.</exception>
    public static void CheckBytes(long length)
    {
        if (length > ImageLimits.Bytes)
            throw new ImageException($"The image is larger than the limit of {ImageLimits.Bytes >> 20} MiB. Scale it down, or save it as JPEG.");
    }

    /// <exception cref="ImageException">These are too many pixels.</exception>
    public static void CheckPixels(int width, int height)
    {
        if ((long)width * height > ImageLimits.Pixels)
            throw new ImageException($"The image has {width} x {height} pixels, more than the limit of {ImageLimits.Pixels / 1_000_000} million. Scale it down.");
    }

    /// <returns>PNG, JPEG, WebP, GIF or BMP. In lower case, that is its media subtype.</returns>
    /// <exception cref="ImageException">The file is none of these.</exception>
    public static string Format(ReadOnlySpan<byte> file) => file switch
    {
        [] => throw new ImageException($"The image is empty. Send a {Formats} file."),
        [0x89, (byte)'P', (byte)'N', (byte)'G', ..] => "PNG",
        [0xFF, 0xD8, 0xFF, ..] => "JPEG",
        _ when file.StartsWith("RIFF"u8) && Has(file, 8, "WEBP"u8) => "WebP",
        _ when file.StartsWith("GIF87a"u8) || file.StartsWith("GIF89a"u8) => "GIF",
        _ when file.StartsWith("BM"u8) => "BMP",
        _ when Unsupported(file) is { } name => throw new ImageException($"The image is in the {name} format, which is not supported. Convert it to PNG or JPEG."),
        _ => throw new ImageException($"The image is in an unknown format. Send a {Formats} file."),
    };

    private static string? Unsupported(ReadOnlySpan<byte> file)
    {
        var start = file[..Math.Min(file.Length, 1024)];
        if (Has(start, 4, "ftyp"u8))
        {
            // AVIF is a kind of HEIF, and lists that brand too.
            var brands = start[8..Math.Clamp(ReadInt32BigEndian(start), 8, start.Length)];
            return brands.IndexOf("avif"u8) >= 0 || brands.IndexOf("avis"u8) >= 0 ? "AVIF"
                : brands.IndexOf("hei"u8) >= 0 || brands.IndexOf("mif1"u8) >= 0 || brands.IndexOf("msf1"u8) >= 0 ? "HEIC"
                : null;
        }

        return start switch
        {
            [(byte)'I', (byte)'I', 42 or 43, 0, ..] or [(byte)'M', (byte)'M', 0, 42 or 43, ..] => "TIFF",
            _ when start is [0xFF, 0x0A, ..] || Has(start, 4, "JXL "u8) => "JPEG XL",
            _ when start.StartsWith("%PDF-"u8) => "PDF",
            _ when start.IndexOf("<svg"u8) >= 0 && start.IndexOf("<html"u8) < 0 => "SVG",
            _ => null,
        };
    }

    private static (int, int) Png(ReadOnlySpan<byte> file) =>
        file.Length >= 33 && Has(file, 4, "\r\n\u001a\n\0\0\0\rIHDR"u8) ? (ReadInt32BigEndian(file[16..]), ReadInt32BigEndian(file[20..])) : default;

    // Whole segments are skipped, since EXIF holds a thumbnail with a size of its own. Decoders allow stray bytes between them.
    private static (int, int) Jpeg(ReadOnlySpan<byte> file)
    {
        for (var at = 2; at + 9 <= file.Length;)
        {
            switch (file[at] == 0xFF ? file[at + 1] : 0)
            {
                case 0 or 1 or 0xFF or (>= 0xD0 and <= 0xD8):
                    at++;
                    break;
                case >= 0xC0 and <= 0xCF and not (0xC4 or 0xC8 or 0xCC):
                    return (ReadUInt16BigEndian(file[(at + 7)..]), ReadUInt16BigEndian(file[(at + 5)..]));
                case 0xD9 or 0xDA:
                    return default;
                default:
                    at += 2 + ReadUInt16BigEndian(file[(at + 2)..]);
                    break;
            }
        }

        return default;
    }

    private static (int, int) WebP(ReadOnlySpan<byte> file) => file.Length switch
    {
        >= 30 when Has(file, 12, "VP8X"u8) => ((int)(ReadUInt32LittleEndian(file[23..]) >> 8) + 1, (int)(ReadUInt32LittleEndian(file[26..]) >> 8) + 1),
        >= 30 when Has(file, 12, "VP8 "u8) && Has(file, 23, [0x9D, 0x01, 0x2A]) => (ReadUInt16LittleEndian(file[26..]) & 0x3FFF, ReadUInt16LittleEndian(file[28..]) & 0x3FFF),
        >= 25 when Has(file, 12, "VP8L"u8) && file[20] == 0x2F => ((ReadInt32LittleEndian(file[21..]) & 0x3FFF) + 1, ((ReadInt32LittleEndian(file[21..]) >> 14) & 0x3FFF) + 1),
        _ => default,
    };

    private static (int, int) Gif(ReadOnlySpan<byte> file) => file.Length >= 13 ? (ReadUInt16LittleEndian(file[6..]), ReadUInt16LittleEndian(file[8..])) : default;

    // The header's length tells its version. A negative height means that the top row comes first.
    private static (int, int) Bmp(ReadOnlySpan<byte> file) => (file.Length >= 26 ? ReadInt32LittleEndian(file[14..]) : 0) switch
    {
        12 => (ReadUInt16LittleEndian(file[18..]), ReadUInt16LittleEndian(file[20..])),
        >= 16 and <= 124 when ReadInt32LittleEndian(file[22..]) is var height and not int.MinValue => (ReadInt32LittleEndian(file[18..]), Math.Abs(height)),
        _ => default,
    };

    private static bool Has(ReadOnlySpan<byte> file, int at, ReadOnlySpan<byte> bytes) => file.Length >= at && file[at..].StartsWith(bytes);
}
