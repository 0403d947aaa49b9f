using System.Buffers;
using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Mesh.Contracts.Images;

/// <summary>
/// Removes an image's metadata, such as a photo's place and date, without decoding it. Only the parts that a decoder needs are copied,
/// so unknown kinds of metadata go too. Of EXIF, the orientation stays. A file that is cut off stays so, for its decoder to refuse.
/// </summary>
internal static class ImageMetadata
{
    private static readonly HashSet<string> PngChunks =
        ["IHDR", "PLTE", "IDAT", "IEND", "tRNS", "gAMA", "cHRM", "sRGB", "iCCP", "cICP", "sBIT", "bKGD", "acTL", "fcTL", "fdAT"];

    private static readonly HashSet<string> WebPChunks = ["VP8X", "VP8 ", "VP8L", "ALPH", "ANIM", "ANMF", "ICCP"];

    private static ReadOnlySpan<byte> ExifStart => "Exif\0\0"u8;

    /// <returns>Null: the file has none.</returns>
    public static byte[]? Remove(ReadOnlySpan<byte> file)
    {
        var kept = new ArrayBufferWriter<byte>(file.Length + 1);
        switch (file)
        {
            case [0xFF, 0xD8, ..]:
                CopyJpeg(file, kept);
                break;
            case [0x89, (byte)'P', (byte)'N', (byte)'G', _, _, _, _, ..]:
                CopyPng(file, kept);
                break;
            case { Length: >= 12 } when file.StartsWith("RIFF"u8):
                return WithoutInWebP(file, kept);
            case { Length: >= 13 } when file.StartsWith("GIF"u8):
                CopyGif(file, kept);
                break;
            default:
                return null;
        }
        return kept.WrittenSpan.SequenceEqual(file) ? null : kept.WrittenSpan.ToArray();
    }

    /// <summary>It ends at the end marker. Behind that, phones put further pictures and videos with metadata of their own.</summary>
    private static void CopyJpeg(ReadOnlySpan<byte> file, ArrayBufferWriter<byte> kept)
    {
        while (file.IndexOf((byte)0xFF) is >= 0 and var at && file[(at + 1)..] is [var marker, ..])
        {
            kept.Write(Take(ref file, at));
            var segment = Take(ref file, marker switch
            {
                0xFF => 1,
                0 or 1 or (>= 0xD0 and <= 0xD9) => 2,
                _ => file.Length < 4 ? file.Length : 2 + Math.Max(2, (int)ReadUInt16BigEndian(file[2..])),
            });
            var body = segment[Math.Min(4, segment.Length)..];
            if (marker is not (0xFE or (>= 0xE0 and <= 0xEF))
                || body.StartsWith("JFIF\0"u8) || body.StartsWith("ICC_PROFILE\0"u8) || (marker == 0xEE && body.StartsWith("Adobe"u8)))
                kept.Write(segment);
            else if (marker == 0xE1 && body.StartsWith(ExifStart) && OrientationOf(body) is { } exif)
                kept.Write<byte>([0xFF, 0xE1, 0, (byte)(2 + ExifStart.Length + exif.Length), .. ExifStart, .. exif]);
            if (marker == 0xD9)
                return;
        }
        kept.Write(file);
    }

    private static void CopyPng(ReadOnlySpan<byte> file, ArrayBufferWriter<byte> kept)
    {
        kept.Write(Take(ref file, 8));
        for (var type = ""; file.Length >= 8 && type != "IEND";)
        {
            type = Encoding.Latin1.GetString(file[4..8]);
            var chunk = Take(ref file, 12L + ReadUInt32BigEndian(file));
            if (PngChunks.Contains(type))
                kept.Write(chunk);
            else if (type == "eXIf" && OrientationOf(chunk[8..]) is { } exif)
            {
                byte[] turned = [0, 0, 0, (byte)exif.Length, .. "eXIf"u8, .. exif, 0, 0, 0, 0];
                WriteUInt32BigEndian(turned.AsSpan(^4), Crc32(turned.AsSpan(4..^4)));
                kept.Write(turned);
            }
        }
    }

    private static byte[]? WithoutInWebP(ReadOnlySpan<byte> file, ArrayBufferWriter<byte> kept)
    {
        const int FlagsAt = 20, HasExif = 8, HasXmp = 4;
        var (absent, size) = (HasExif | HasXmp, 4L);
        kept.Write(file[..12]);
        for (var rest = file[12..]; rest.Length >= 8;)
        {
            var (type, length) = (Encoding.Latin1.GetString(rest[..4]), 8 + ((ReadUInt32LittleEndian(rest[4..]) + 1L) & ~1));
            var chunk = Take(ref rest, length);
            if (WebPChunks.Contains(type))
            {
                kept.Write(chunk);
                size += length;
            }
            else if (type == "EXIF" && OrientationOf(chunk[8..]) is { } exif)
            {
                kept.Write<byte>([.. "EXIF"u8, (byte)exif.Length, 0, 0, 0, .. exif]);
                (absent, size) = (HasXmp, size + 8 + exif.Length);
            }
        }
        if (kept.WrittenSpan.SequenceEqual(file))
            return null;
        var result = kept.WrittenSpan.ToArray();
        WriteUInt32LittleEndian(result.AsSpan(4), (uint)size);
        if (result.Length > FlagsAt && result.AsSpan(12).StartsWith("VP8X"u8))
            result[FlagsAt] &= (byte)~absent;
        return result;
    }

    private static void CopyGif(ReadOnlySpan<byte> file, ArrayBufferWriter<byte> kept)
    {
        const byte Extension = 0x21, Frame = 0x2C, FrameControl = 0xF9, Trailer = 0x3B;
        kept.Write(Take(ref file, 13 + PaletteBytes(file[10])));
        while (file is [Extension or Frame, ..])
        {
            var end = file[0] == Frame && file.Length > 9 ? 11 + PaletteBytes(file[9]) : 2;
            while (end < file.Length && file[end] > 0)
                end += 1 + file[end];
            var block = Take(ref file, end + 1);
            if (block is [Frame, ..] or [_, FrameControl, ..] || (block.Length > 3 && block[3..].StartsWith("NETSCAPE2.0"u8)))
                kept.Write(block);
        }
        kept.Write(file is [Trailer, ..] ? file[..1] : file);

        static int PaletteBytes(byte flags) => flags < 0x80 ? 0 : 6 << (flags & 7);
    }

    /// <returns>EXIF data with nothing but the orientation. Null: the picture is upright.</returns>
    private static byte[]? OrientationOf(ReadOnlySpan<byte> exif)
    {
        const int EntryBytes = 12, OrientationTag = 0x112;
        if (exif.StartsWith(ExifStart))
            exif = exif[ExifStart.Length..];
        if (exif.Length < 8)
            return null;
        var isLittle = exif[0] == 'I';
        Take(ref exif, isLittle ? ReadUInt32LittleEndian(exif[4..]) : ReadUInt32BigEndian(exif[4..]));
        for (var left = exif.Length < 2 ? 0 : Read(Take(ref exif, 2)); left > 0 && exif.Length >= EntryBytes; left--)
            if (Take(ref exif, EntryBytes) is var entry && Read(entry) == OrientationTag && Read(entry[8..]) is >= 2 and <= 8 and var turn)
                return [.. "MM"u8, 0, 42, 0, 0, 0, 8, 0, 1, 0x01, 0x12, 0, 3, 0, 0, 0, 1, 0, (byte)turn, 0, 0, 0, 0, 0, 0];
        return null;

        int Read(ReadOnlySpan<byte> bytes) => isLittle ? ReadUInt16LittleEndian(bytes) : ReadUInt16BigEndian(bytes);
    }

    /// <summary>So many bytes, or all that are left.</summary>
    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, long count)
    {
        var taken = rest[..(int)Math.Min(count, rest.Length)];
        rest = rest[taken.Length..];
        return taken;
    }

    private static uint Crc32(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        foreach (var next in bytes)
        {
            crc ^= next;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc >> 1) ^ ((crc & 1) * 0xEDB88320);
        }
        return ~crc;
    }
}
