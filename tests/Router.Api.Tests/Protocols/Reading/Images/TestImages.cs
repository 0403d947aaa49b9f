using System.Buffers.Binary;

namespace Router.Api.Tests.Protocols.Reading.Images;

internal static class TestImages
{
    /// <summary>A square BMP of noise, with three bytes a pixel.</summary>
    /// <param name="side">A multiple of 4.</param>
    public static byte[] Noise(int side = 64, int seed = 1)
    {
        const int header = 54;
        var file = new byte[header + (side * side * 3)];
        "BM"u8.CopyTo(file);
        foreach (var (at, value) in new[] { (2, file.Length), (10, header), (14, 40), (18, side), (22, side), (26, 1), (28, 24) })
            BinaryPrimitives.WriteInt32LittleEndian(file.AsSpan(at), value);
        new Random(seed).NextBytes(file.AsSpan(header));
        return file;
    }

    public static string DataUrl(byte[] file) => $"data:image/bmp;base64,{Convert.ToBase64String(file)}";
}
