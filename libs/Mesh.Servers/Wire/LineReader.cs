namespace Mesh.Servers.Wire;

/// <summary>Splits a reply into lines of bounded length, without copying them.</summary>
internal sealed class LineReader(Stream stream)
{
    private byte[] _buffer = new byte[8192];
    private int _start, _searched, _end;

    public bool IsAtEnd { get; private set; }

    /// <param name="line">Valid until the next read.</param>
    public bool TryTake(out ReadOnlyMemory<byte> line)
    {
        var found = _buffer.AsSpan(_searched.._end).IndexOf((byte)'\n');
        _searched = found < 0 ? _end : _searched + found + 1;
        line = _buffer.AsMemory(_start.._searched);
        if (found < 0 && (!IsAtEnd || line.IsEmpty))
            return false;
        _start = _searched;
        return true;
    }

    /// <summary>Pass the result to <see cref="Advance"/>. The two are separate so that a read allocates no task.</summary>
    public ValueTask<int> ReadAsync(CancellationToken cancellationToken)
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        (_start, _searched, _end) = (0, _searched - _start, _end - _start);
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, _end < ServerLimits.MaxLineBytes ? 2 * _end : throw Faults.Invalid("a line that is too long"));
        return stream.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
    }

    public void Advance(int count) => (_end, IsAtEnd) = (_end + count, count == 0);
}
