using System.Text;
using Mesh.Contracts.Images;

namespace Mesh.Contracts.Tests.Images;

/// <summary>The tests of PictureDecoder pass whole files of each format through it.</summary>
public sealed class ImageHeaderTests
{
    [Theory]
    [InlineData("89504E470D0A1A0A 0000000D 49484452 00003000 00002800 0802000000 00000000")]
    [InlineData("FFD8 FFE1000B FFC000110800010001 FF FFC2001108 2800 3000")]
    [InlineData("474946383961 0030 0028 000000")]
    [InlineData("424D 000000000000000000000000 28000000 00300000 00D8FFFF")]
    [InlineData("424D 000000000000000000000000 0C000000 0030 0028 01001800")]
    [InlineData("52494646 00000000 57454250 56503858 0A000000 00000000 FF2F00 FF2700")]
    [InlineData("52494646 00000000 57454250 56503820 00000000 000000 9D012A 0030 0028")]
    [InlineData("52494646 00000000 57454250 5650384C 00000000 2F FFEFFF09")]
    public void The_header_alone_shows_that_the_pixels_are_too_many(string hex)
    {
        var header = Convert.FromHexString(hex.Replace(" ", ""));
        Assert.Contains("12288 x 10240 pixels", Refusal(header));
        Assert.All(Enumerable.Range(1, header.Length - 1), length => Assert.Matches("header is broken|unknown format", Refusal(header[..length])));
    }

    [Theory]
    [InlineData("", "empty"), InlineData("hello", "unknown"), InlineData("<html><svg>", "unknown"), InlineData("\0\0\0\u0010ftypisom\0\0\0\0", "unknown")]
    [InlineData("\0\0\0\u0018ftypheic\0\0\0\0mif1heic", "HEIC"), InlineData("\0\0\0\u0018ftypmif1\0\0\0\0mif1avif", "AVIF")]
    [InlineData("II*\0", "TIFF"), InlineData("MM\0*", "TIFF"), InlineData("%PDF-1.7", "PDF"), InlineData("<?xml version='1.0'?><svg/>", "SVG")]
    public void Another_file_is_refused_by_its_formats_name(string file, string cause) => Assert.Contains(cause, Refusal(Encoding.Latin1.GetBytes(file)));

    [Fact]
    public void A_file_may_be_as_long_as_the_limit()
    {
        var file = new byte[ImageLimits.Bytes + 1];
        "GIF89a\u0001\0\u0001\0"u8.CopyTo(file);
        ImageHeader.Check(file.AsSpan(..^1));
        Assert.Contains("48 MiB", Refusal(file));
    }

    private static string Refusal(byte[] file) => Assert.Throws<ImageException>(() => ImageHeader.Check(file)).Message;
}
