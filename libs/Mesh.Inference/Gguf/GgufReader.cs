using System.Buffers.Binary;

namespace Mesh.Inference.Gguf;

/// <summary>Reads GGUF primitives from a stream nobody vouches for: no count is believed before the bytes for it are there.</summary>
internal sealed class GgufReader(Stream stream, long length)
{
    private const long MostStringBytes = 16 << 20;
    private const long MostElements = 1 << 24;
    private const int MostArrayBytes = 1 << 28;
    private readonly byte[] _eight = new byte[8];

    public long Position { get; private set; }

    public long Remaining => length - Position;

    public uint UInt32() => BinaryPrimitives.ReadUInt32LittleEndian(Fill(4));

    public ulong UInt64() => BinaryPrimitives.ReadUInt64LittleEndian(Fill(8));

    /// <summary>A count of things that take at least <paramref name="eachBytes"/> bytes each; <paramref name="most"/> bounds what a huge file may cost.</summary>
    public long Count(long eachBytes, string what, long most)
    {
        var count = UInt64();
        return count <= (ulong)Math.Min(most, Remaining / eachBytes)
            ? (long)count
            : count <= (ulong)most ? throw Truncated()
            : throw new ModelLoadException($"The GGUF header claims {count} {what}, more than the file holds or any model has.");
    }

    /// <inheritdoc cref="GgufStrings.Decode"/>
    public string String()
    {
        var bytes = new byte[Count(1, "bytes of a string", MostStringBytes)];
        Read(bytes);
        return GgufStrings.Decode(bytes);
    }

    public void Skip(long bytes)
    {
        if (bytes > Remaining)
            throw Truncated();
        stream.Seek(bytes, SeekOrigin.Current);
        Position += bytes;
    }

    /// <summary>A value of the GGUF type: boxed number, bool, string, or an array of such (<see cref="GgufStrings"/> or <see cref="GgufArray"/>).</summary>
    public object? Value(uint type) => type switch
    {
        0 => Fill(1)[0],
        1 => (sbyte)Fill(1)[0],
        2 => BinaryPrimitives.ReadUInt16LittleEndian(Fill(2)),
        3 => BinaryPrimitives.ReadInt16LittleEndian(Fill(2)),
        4 => UInt32(),
        5 => BinaryPrimitives.ReadInt32LittleEndian(Fill(4)),
        6 => BinaryPrimitives.ReadSingleLittleEndian(Fill(4)),
        7 => Fill(1)[0] != 0,
        8 => String(),
        9 => Array(),
        10 => UInt64(),
        11 => BinaryPrimitives.ReadInt64LittleEndian(Fill(8)),
        12 => BinaryPrimitives.ReadDoubleLittleEndian(Fill(8)),
        _ => throw new ModelLoadException($"The GGUF header has a value of unknown type {type}."),
    };

    private object? Array()
    {
        var type = UInt32();
        var size = type switch { 0 or 1 or 7 => 1, 2 or 3 => 2, 4 or 5 or 6 => 4, 10 or 11 or 12 => 8, 8 => 8, _ => 0 };
        if (size == 0)
            throw new ModelLoadException($"The GGUF header has an array of unsupported type {type}.");
        var count = Count(size, "array elements", MostElements);
        if (type == 8)
            return Strings((int)count);
        var bytes = new byte[count * size];
        Read(bytes);
        return new GgufArray(type, size, bytes);
    }

    /// <summary>Reads ahead in large pieces, and goes back to where the array ends.</summary>
    private GgufStrings Strings(int count)
    {
        var most = (int)Math.Min(Remaining, MostArrayBytes);
        var (bytes, ends, end) = (System.Array.Empty<byte>(), new int[count], 0);
        for (var i = 0; i < count; i++)
        {
            Have(end + sizeof(long));
            var size = BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(end));
            end += sizeof(long);
            if (size > (ulong)Math.Min(MostStringBytes, most - end))
                throw size <= MostStringBytes && most < MostArrayBytes ? Truncated()
                    : new ModelLoadException($"The GGUF header claims {size} bytes of a string, more than the file holds or any model has.");
            Have(ends[i] = end += (int)size);
        }
        Skip(end - bytes.Length);
        return new(bytes.AsMemory(0, end), ends);

        void Have(int needed)
        {
            var had = bytes.Length;
            if (needed <= had)
                return;
            if (needed > most)
                throw Truncated();
            System.Array.Resize(ref bytes, (int)Math.Min(most, Math.Max(needed, Math.Max(20L * count, 3L * had / 2))));
            Read(bytes.AsSpan(had));
        }
    }

    private byte[] Fill(int count)
    {
        Read(_eight.AsSpan(0, count));
        return _eight;
    }

    private void Read(Span<byte> into)
    {
        if (into.Length > Remaining || stream.ReadAtLeast(into, into.Length, throwOnEndOfStream: false) < into.Length)
            throw Truncated();
        Position += into.Length;
    }

    private static ModelLoadException Truncated() => new("The GGUF file is cut short: its header is not complete.");
}

/// <summary>A numeric array of a GGUF header, as it lies in the file.</summary>
/// <param name="Type">GGUF value type.</param>
/// <param name="Size">Bytes an element.</param>
internal sealed record GgufArray(uint Type, int Size, byte[] Bytes)
{
    public int Count => Bytes.Length / Size;
}
