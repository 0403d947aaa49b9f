using System.Buffers.Binary;
using System.Text;

namespace Mesh.Inference.Tests.Gguf;

/// <summary>A GGUF file as bytes whose header can be changed in place, to make the files that nobody should send.</summary>
internal sealed class GgufBytes
{
    private readonly byte[] _bytes;
    private readonly Dictionary<string, Value> _values = [];
    private readonly Dictionary<string, int> _tensors = [];
    private readonly List<Value> _infos = [];

    public GgufBytes(string path)
    {
        _bytes = File.ReadAllBytes(path);
        var at = 24;
        for (var n = UInt64(16); n > 0; n--)
        {
            var key = Text(ref at);
            var type = BinaryPrimitives.ReadUInt32LittleEndian(_bytes.AsSpan(at));
            var start = at + 4;
            at = End(type, start);
            _values.Add(key, new(type, start, at));
        }
        for (var n = UInt64(8); n > 0; n--)
        {
            var name = Text(ref at);
            _tensors.Add(name, at);
            var start = at - 8 - Encoding.UTF8.GetByteCount(name);
            at += 4 + 8 * (int)BinaryPrimitives.ReadUInt32LittleEndian(_bytes.AsSpan(at)) + 12;
            _infos.Add(new(0, start, at));
        }
        HeaderLength = at;
    }

    public int HeaderLength { get; }
    public int Length => _bytes.Length;
    public IReadOnlyDictionary<string, Value> Values => _values;

    /// <summary>Where the number of dimensions of each tensor lies: then 8 bytes a dimension, 4 of type, 8 of offset.</summary>
    public IReadOnlyDictionary<string, int> Tensors => _tensors;

    public byte[] Copy() => [.. _bytes];

    public byte[] With(int at, ulong value, int size)
    {
        var copy = Copy();
        for (var i = 0; i < size; i++)
            copy[at + i] = (byte)(value >> (8 * i));
        return copy;
    }

    public byte[] With(string key, uint value) => With(_values[key].Start, value, 4);

    public byte[] With(string key, float value) => With(key, BitConverter.SingleToUInt32Bits(value));

    public byte[] Without(string key)
    {
        var (_, start, end) = _values[key];
        start -= 12 + Encoding.UTF8.GetByteCount(key);
        byte[] header = [.. _bytes.AsSpan(0, start), .. _bytes.AsSpan(end, HeaderLength - end)];
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(16), (ulong)_values.Count - 1);
        return [.. header, .. new byte[Aligned(header.Length) - header.Length], .. _bytes.AsSpan(Aligned(HeaderLength))];
    }

    /// <summary>With one more number in the header.</summary>
    public byte[] And(string key, uint value) => And(key, 4, BitConverter.GetBytes(value));

    public byte[] And(string key, float value) => And(key, 6, BitConverter.GetBytes(value));

    /// <summary>With one more text in the header.</summary>
    public byte[] And(string key, string value) => And(key, 8, [.. Bytes((ulong)Encoding.UTF8.GetByteCount(value)), .. Encoding.UTF8.GetBytes(value)]);

    /// <summary>With one more array of texts in the header.</summary>
    public byte[] And(string key, string[] values) =>
        And(key, 9, [8, 0, 0, 0, .. Bytes((ulong)values.Length), .. values.Select(Encoding.UTF8.GetBytes).SelectMany(text => Bytes((ulong)text.Length).Concat(text))]);

    private byte[] And(string key, byte type, byte[] value)
    {
        var name = Encoding.UTF8.GetBytes(key);
        byte[] header = [.. _bytes.AsSpan(0, 24), .. Bytes((ulong)name.Length), .. name, type, 0, 0, 0, .. value, .. _bytes.AsSpan(24, HeaderLength - 24)];
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(16), (ulong)_values.Count + 1);
        return [.. header, .. new byte[Aligned(header.Length) - header.Length], .. _bytes.AsSpan(Aligned(HeaderLength))];
    }

    /// <summary>With another number and one more tensor of single precision, at the end.</summary>
    public byte[] With(string key, uint value, string tensor, ulong[] shape, float[] weights)
    {
        var name = Encoding.UTF8.GetBytes(tensor);
        var data = _bytes.AsSpan(Aligned(HeaderLength));
        byte[] header = [
            .. With(key, value).AsSpan(0, HeaderLength), .. Bytes((ulong)name.Length), .. name, .. BitConverter.GetBytes(shape.Length), .. shape.SelectMany(Bytes),
            0, 0, 0, 0, .. Bytes((ulong)Aligned(data.Length))];
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(8), (ulong)_tensors.Count + 1);
        return [
            .. header, .. new byte[Aligned(header.Length) - header.Length], .. data, .. new byte[Aligned(data.Length) - data.Length],
            .. System.Runtime.InteropServices.MemoryMarshal.AsBytes(weights.AsSpan())];
    }

    /// <summary>As two files, the first with the header's values and so many tensors.</summary>
    public (byte[] First, byte[] Second) Split(int tensors)
    {
        var (values, middle, data) = (_bytes[24.._infos[0].Start], (int)UInt64(_infos[tensors].End - 8), _bytes[Aligned(HeaderLength)..]);
        return (Part(0, _values.Count, values, _infos[..tensors], 0, data[..middle]), Part(1, 0, [], _infos[tensors..], middle, data[middle..]));

        byte[] Part(ushort number, int count, byte[] values, List<Value> infos, int offset, byte[] data)
        {
            byte[] header = [
                .. _bytes.AsSpan(0, 8), .. Bytes((ulong)infos.Count), .. Bytes((ulong)count + 3), .. values, .. Short("split.no", number), .. Short("split.count", 2),
                .. Bytes(19), .. "split.tensors.count"u8, 5, 0, 0, 0, .. BitConverter.GetBytes(_infos.Count), .. infos.SelectMany(info => Moved(info, offset))];
            return [.. header, .. new byte[Aligned(header.Length) - header.Length], .. data];
        }

        byte[] Moved(Value info, int offset) => [.. _bytes[info.Start..(info.End - 8)], .. Bytes(UInt64(info.End - 8) - (ulong)offset)];
        static byte[] Short(string key, ushort value) => [.. Bytes((ulong)key.Length), .. Encoding.UTF8.GetBytes(key), 2, 0, 0, 0, .. BitConverter.GetBytes(value)];
    }

    private static byte[] Bytes(ulong value) => BitConverter.GetBytes(value);

    private static int Aligned(int length) => (length + 31) / 32 * 32;

    private ulong UInt64(int at) => BinaryPrimitives.ReadUInt64LittleEndian(_bytes.AsSpan(at));

    private string Text(ref int at)
    {
        var length = (int)UInt64(at);
        at += 8 + length;
        return Encoding.UTF8.GetString(_bytes, at - length, length);
    }

    private int End(uint type, int at)
    {
        if (type == 8)
        {
            Text(ref at);
            return at;
        }
        if (type != 9)
            return at + Size(type);
        var (element, count) = (BinaryPrimitives.ReadUInt32LittleEndian(_bytes.AsSpan(at)), UInt64(at + 4));
        at += 12;
        for (; count > 0; count--)
            at = End(element, at);
        return at;
    }

    private static int Size(uint type) => type switch { 0 or 1 or 7 => 1, 2 or 3 => 2, 4 or 5 or 6 => 4, _ => 8 };

    internal readonly record struct Value(uint Type, int Start, int End);
}
