using System.IO.Compression;
using Mesh.Contracts.Images;
using Mesh.Inference.Images.Pictures;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Images.Pictures;

/// <summary>All files show one gradient. The script <c>files/make</c> writes them.</summary>
public sealed class PictureDecoderTests
{
    private const int Width = 19, Height = 13, Lossy = 8;

    public static TheoryData<string> Kinds { get; } = ["plain.png", "interlaced.png", "plain.jpg", "progressive.jpg", "plain.webp", "lossless.webp", "palette.gif", "plain.bmp"];

    [Theory]
    [InlineData("plain.png"), InlineData("palette.png"), InlineData("interlaced.png"), InlineData("deep.png"), InlineData("profile.png"), InlineData("animated.png")]
    [InlineData("lossless.webp"), InlineData("animated.webp"), InlineData("palette.gif"), InlineData("animated.gif")]
    [InlineData("plain.bmp"), InlineData("palette.bmp"), InlineData("old.bmp")]
    public void A_lossless_file_gives_the_stored_pixels_of_its_first_frame(string name) => AssertShows(name, Gradient, 0);

    [Theory]
    [InlineData("plain.jpg"), InlineData("progressive.jpg"), InlineData("cmyk.jpg"), InlineData("ycck.jpg"), InlineData("profile.jpg"), InlineData("plain.webp")]
    public void A_lossy_file_gives_nearly_those_pixels(string name) => AssertShows(name, Gradient, Lossy);

    [Theory, InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6), InlineData(7), InlineData(8)]
    public void A_photo_is_turned_upright(int orientation) => AssertShows($"turned{orientation}.jpg", Gradient, Lossy);

    [Theory, InlineData("grey.png", 0), InlineData("grey.jpg", 1)]
    public void Grey_fills_all_channels(string name, int tolerance) => AssertShows(name, (x, y, _) => Gradient(x, y, 0), tolerance);

    [Theory, InlineData("alpha.png"), InlineData("alpha.webp")]
    public void Translucent_pixels_lie_over_white(string name) => AssertShows(name, (x, y, channel) => double.Lerp(255, Gradient(x, y, channel), (y * Width + x) / 255), 0.5);

    [Theory, InlineData("hole.png"), InlineData("hole.gif")]
    public void A_palettes_transparent_colour_is_white(string name) => AssertShows(name, (x, y, channel) => x + y == 0 ? 255 : Gradient(x, y, channel), 0);

    [Theory, InlineData("plain.png"), InlineData("interlaced.png"), InlineData("palette.png"), InlineData("deep.png"), InlineData("palette.gif"), InlineData("plain.bmp")]
    public void Too_many_pixels_are_averaged(string name) => AssertShows(
        PictureDecoder.Decode(Read(name), 40), (7, 5), (x, y, channel) => Gradient(Math.Min(3 * x + 1, Width - 1), Math.Min(3 * y + 1, Height - 1), channel), 0);

    [Theory, InlineData("plain.jpg"), InlineData("progressive.jpg"), InlineData("turned6.jpg"), InlineData("plain.webp"), InlineData("animated.webp")]
    public void A_photo_with_too_many_pixels_is_scaled_while_it_is_decoded(string name) =>
        AssertShows(PictureDecoder.Decode(Read(name), 70), (10, 7), (x, y, channel) => Gradient(2 * x, 2 * y, channel), 2 * Lossy);

    [Fact]
    public void An_image_at_the_bound_is_not_scaled() => AssertShows(PictureDecoder.Decode(Read("plain.png"), Width * Height), (Width, Height), Gradient, 0);

    [Theory, MemberData(nameof(Kinds))]
    public void A_file_that_is_cut_anywhere_is_refused_unless_it_has_all_pixels(string name)
    {
        var file = Read(name);
        foreach (var maxPixels in (int[])[PictureDecoder.MaxPixels, 40])
        {
            var whole = PictureDecoder.Decode(file, maxPixels).Rgb;
            for (var length = 0; length < file.Length; length++)
                Assert.True(TryDecode(file[..length], maxPixels)?.Rgb.Span.SequenceEqual(whole.Span) ?? true, $"{length} of {file.Length} bytes gave another picture.");
        }
    }

    [Fact]
    public void A_damaged_file_is_refused_with_the_cause()
    {
        var file = Read("plain.png");
        file.AsSpan(45, 10).Fill(0xFF);
        Assert.Matches("PNG image is .*damaged", Assert.Throws<ImageException>(() => PictureDecoder.Decode(file)).Message);
    }

    [Fact]
    public void A_frame_beyond_the_pixel_limit_is_refused_though_the_header_is_within_it()
    {
        var file = Read("palette.gif");
        file.AsSpan(file.AsSpan().IndexOf<byte>([0x2C, 0, 0, 0, 0, Width, 0]) + 5, 4).Fill(0x30);
        Assert.Contains("12336 x 12336", Assert.Throws<ImageException>(() => PictureDecoder.Decode(file)).Message);
    }

    [Fact]
    public void Every_file_gives_the_same_pixels_without_its_metadata()
    {
        foreach (var path in Directory.GetFiles(Path.Combine(Checkout.Root, "tests/Mesh.Inference.Tests/Images/Pictures/files")).Where(Path.HasExtension))
        {
            var file = File.ReadAllBytes(path);
            AssertSame(file, new ImageFile(file).WithoutMetadata);
            for (var length = 0; length < file.Length; length++)
                _ = new ImageFile(file.AsMemory(0, length)).WithoutMetadata;
        }
    }

    [Theory, InlineData("plain.jpg"), InlineData("progressive.jpg"), InlineData("plain.png"), InlineData("animated.webp"), InlineData("animated.gif")]
    public void A_photo_loses_its_place_and_keeps_its_orientation(string name)
    {
        var (plain, place) = (Read(name), "Lisbon, 2026"u8.ToArray());
        byte[] exif = [.. "II*\0"u8, 8, 0, 0, 0, 2, 0, 0x0E, 1, 2, 0, 12, 0, 0, 0, 38, 0, 0, 0, 0x12, 1, 3, 0, 1, 0, 0, 0, 6, 0, 0, 0, 0, 0, 0, 0, .. place];
        byte[] photo = Path.GetExtension(name) switch
        {
            ".jpg" => [.. plain[..2], 0xFF, 0xE1, 0, 58, .. "Exif\0\0"u8, .. exif, 0xFF, 0xFE, 0, 14, .. place, .. plain[2..], .. place],
            ".png" => [.. plain[..33], 0, 0, 0, 50, .. "eXIf"u8, .. exif, .. Crc([.. "eXIf"u8, .. exif]),
                0, 0, 0, 12, .. "tEXt"u8, .. place, .. Crc([.. "tEXt"u8, .. place]), .. plain[33..], .. place],
            ".webp" => [.. "RIFF"u8, .. BitConverter.GetBytes(plain.Length + 70), .. plain[8..20], (byte)(plain[20] | 12), .. plain[21..],
                .. "EXIF"u8, 50, 0, 0, 0, .. exif, .. "XMP "u8, 12, 0, 0, 0, .. place],
            _ => [.. plain[..^1], 0x21, 0xFE, 12, .. place, 0, 0x3B, .. place],
        };

        var sent = new ImageFile(photo).WithoutMetadata;

        Assert.Equal(-1, sent.Bytes.Span.IndexOf("Lisbon"u8));
        AssertSame(photo, sent);
        if (Path.GetExtension(name) is ".jpg" or ".webp")
            Assert.Equal(Height, PictureDecoder.Decode(sent.Bytes).Width);
        if (Path.GetExtension(name) is ".png")
            Assert.Equal([6, 0, 0, 0, 0, 0, 0, .. Crc(sent.Bytes[37..67].ToArray())], sent.Bytes[60..71].ToArray());

        // The end of a gzip stream has the checksum that PNG uses.
        static byte[] Crc(byte[] bytes)
        {
            using var packed = new MemoryStream();
            using (var zip = new GZipStream(packed, CompressionLevel.Fastest))
                zip.Write(bytes);
            return [.. Enumerable.Reverse(packed.ToArray()[^8..^4])];
        }
    }

    private static void AssertSame(byte[] original, ImageFile sent) =>
        Assert.Equal(PictureDecoder.Decode(original).Rgb.ToArray(), PictureDecoder.Decode(sent.Bytes).Rgb.ToArray());

    private static double Gradient(double x, double y, int channel) => channel switch { 0 => 40 + 5 * x, 1 => 200 - 6 * y, _ => 90 + x + y };

    private static byte[] Read(string name) => File.ReadAllBytes(Path.Combine(Checkout.Root, "tests/Mesh.Inference.Tests/Images/Pictures/files", name));

    private static Picture? TryDecode(byte[] file, int maxPixels)
    {
        try
        {
            return PictureDecoder.Decode(file, maxPixels);
        }
        catch (ImageException refusal) when (refusal.IsInvalid)
        {
            return null;
        }
    }

    private static void AssertShows(string name, Func<double, double, int, double> expected, double tolerance) =>
        AssertShows(PictureDecoder.Decode(Read(name)), (Width, Height), expected, tolerance);

    private static void AssertShows(Picture picture, (int Width, int Height) size, Func<double, double, int, double> expected, double tolerance)
    {
        Assert.Equal((size.Width, size.Height, 3 * size.Width * size.Height), (picture.Width, picture.Height, picture.Rgb.Length));
        for (var i = 0; i < picture.Rgb.Length; i++)
            Assert.Equal(expected(i / 3 % size.Width, i / 3 / size.Width, i % 3), picture.Rgb.Span[i], tolerance);
    }
}
