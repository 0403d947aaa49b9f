using System.Runtime.InteropServices;

namespace Mesh.Testing.Models;

/// <summary>Pictures of coloured fields under noise. The fields show a wrong position, and the noise shows a wrong scaling.</summary>
public static class NoiseImage
{
    private const int HeaderBytes = 54, Fields = 5;

    public static byte[] Bmp(int width, int height, int seed)
    {
        var (random, stride) = (new Random(seed), (3 * width + 3) / 4 * 4);
        var (file, colours) = (new byte[HeaderBytes + stride * height], new byte[3 * Fields * Fields]);
        random.NextBytes(colours);
        "BM"u8.CopyTo(file);
        MemoryMarshal.AsBytes<int>([file.Length, 0, HeaderBytes, 40, width, height, (24 << 16) + 1]).CopyTo(file.AsSpan(2));
        for (var y = 0; y < height; y++)
            for (var at = 0; at < 3 * width; at++)
                file[HeaderBytes + y * stride + at] = (byte)(colours[3 * (y * Fields / height * Fields + at / 3 * Fields / width) + at % 3] / 2 + random.Next(128));
        return file;
    }

    /// <summary>As a part of a message of OpenAI's chat.</summary>
    public static object Part(int width, int height, int seed) =>
        new { type = "image_url", image_url = new { url = $"data:image/bmp;base64,{Convert.ToBase64String(Bmp(width, height, seed))}" } };
}
