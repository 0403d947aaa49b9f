using System.Buffers.Binary;

namespace Mesh.Contracts.Streams;

/// <summary>Encoded messages, first in and first out, in one buffer that grows with need. Not safe for concurrent use.</summary>
public sealed class MessageQueue
{
    private byte[] _bytes = [];
    private int _start, _end;

    public int Count { get; private set; }

    public void Enqueue(ReadOnlySpan<byte> message)
    {
        var length = sizeof(int) + message.Length;
        if (_end + length > _bytes.Length)
        {
            // Half of it stays free, so that it is not moved for every message.
            var needed = 2 * (_end - _start + length);
            var bytes = needed > _bytes.Length ? new byte[Math.Max(needed, 2 * _bytes.Length)] : _bytes;
            _bytes.AsSpan(_start.._end).CopyTo(bytes);
            (_bytes, _start, _end) = (bytes, 0, _end - _start);
        }
        BinaryPrimitives.WriteInt32LittleEndian(_bytes.AsSpan(_end), message.Length);
        message.CopyTo(_bytes.AsSpan(_end + sizeof(int)));
        (_end, Count) = (_end + length, Count + 1);
    }

    /// <summary>The oldest; there must be one. It is valid until the next <see cref="Enqueue"/>.</summary>
    public ReadOnlySpan<byte> Dequeue()
    {
        var offset = 0;
        var message = Peek(ref offset);
        (_start, Count) = (_start + offset, Count - 1);
        return message;
    }

    /// <summary>The same, but it stays.</summary>
    /// <param name="offset">0 for the oldest. It is moved to the next one.</param>
    public ReadOnlySpan<byte> Peek(scoped ref int offset)
    {
        var message = _bytes.AsSpan(_start + offset + sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(_bytes.AsSpan(_start + offset)));
        offset += sizeof(int) + message.Length;
        return message;
    }

    public void Clear() => _start = _end = Count = 0;
}
