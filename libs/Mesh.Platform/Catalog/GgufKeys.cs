using System.Text;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>Looks for a key in a GGUF header, without reading any value. Only a worker checks a header.</summary>
internal static class GgufKeys
{
    private const uint Magic = 0x46554747, Text = 8, List = 9;
    private const ulong MaxKeys = 1 << 16, MaxElements = 1 << 24;
    private const int BufferBytes = 1 << 16;

    /// <summary>False also where the file cannot be read or is no GGUF file.</summary>
    public static bool Lacks(string path, string key)
    {
        try
        {
            // A pipe has no length, and opening it would wait.
            if (new FileInfo(Links.RealPath(path)) is not { Exists: true, Length: > 0 and var size })
                return false;
            using var reader = new BinaryReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, BufferBytes));
            return Lacks(reader, Encoding.UTF8.GetBytes(key), (ulong)size);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return false;
        }
    }

    private static bool Lacks(BinaryReader reader, byte[] key, ulong size)
    {
        if (reader.ReadUInt32() != Magic)
            return false;
        Skip(sizeof(uint) + sizeof(ulong));
        for (var left = Count(MaxKeys); left > 0; left--)
        {
            var length = Count(size);
            if (length != key.Length)
                Skip(length);
            else if (reader.ReadBytes(key.Length).AsSpan().SequenceEqual(key))
                return false;
            var (type, count) = reader.ReadUInt32() is var own && own == List ? (reader.ReadUInt32(), Count(MaxElements)) : (own, 1);
            if (type != Text)
                Skip(count * type switch { 0 or 1 or 7 => 1, 2 or 3 => 2, 4 or 5 or 6 => 4, 10 or 11 or 12 => 8, _ => throw new InvalidDataException() });
            else
                for (; count > 0; count--)
                    Skip(Count(size));
        }
        return true;

        long Count(ulong max) => reader.ReadUInt64() is var count && count <= max ? (long)count : throw new InvalidDataException();

        void Skip(long bytes) => reader.BaseStream.Seek(bytes, SeekOrigin.Current);
    }
}
