using System.Text;

namespace Mesh.Inference.Gguf;

/// <summary>Encodes the parts of a GGUF header, version 3.</summary>
internal static class GgufWriter
{
    public const int Alignment = 32;

    public static long Aligned(long bytes) => (bytes + Alignment - 1) / Alignment * Alignment;

    public static byte[] Start(long tensors, long values) => [.. "GGUF"u8, .. BitConverter.GetBytes(3), .. BitConverter.GetBytes(tensors), .. BitConverter.GetBytes(values)];

    /// <param name="value">Whole numbers are written unsigned, as llama.cpp wants them.</param>
    public static byte[] Entry(string key, object value)
    {
        (int Type, byte[] Bytes) encoded = value switch
        {
            int number => (4, BitConverter.GetBytes(number)),
            float number => (6, BitConverter.GetBytes(number)),
            string text => (8, Text(text)),
            GgufArray array => (9, [.. BitConverter.GetBytes(array.Type), .. BitConverter.GetBytes((long)array.Count), .. array.Bytes]),
            long number => (10, BitConverter.GetBytes(number)),
            _ => throw new ArgumentException($"A {value.GetType().Name} cannot be written.", nameof(value)),
        };
        return [.. Text(key), .. BitConverter.GetBytes(encoded.Type), .. encoded.Bytes];
    }

    public static byte[] Tensor(GgufTensor tensor) =>
    [
        .. Text(tensor.Name), .. BitConverter.GetBytes(tensor.Shape.Count), .. tensor.Shape.SelectMany(BitConverter.GetBytes),
        .. BitConverter.GetBytes(tensor.Type), .. BitConverter.GetBytes(tensor.Offset),
    ];

    private static byte[] Text(string text) => [.. BitConverter.GetBytes((long)Encoding.UTF8.GetByteCount(text)), .. Encoding.UTF8.GetBytes(text)];
}
