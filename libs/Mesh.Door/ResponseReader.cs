using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;

namespace Mesh.Door;

/// <summary>Reads a router's response in batches that are safe to pass on: whole events, or as much of a document as may be held.</summary>
/// <param name="wait">Null for the local router.</param>
internal sealed class ResponseReader(HttpResponseMessage response, PathString path, HomeWait? wait, CancellationToken cancellationToken)
{
    private const int MaxDocumentBytes = 1 << 20, MaxBatchBytes = 64 << 20;

    private readonly HttpContent _content = response.Content;

    /// <summary>Other lines than Ollama's are exports, where an error must not look like one more record.</summary>
    private readonly byte[] _eventEnd = response.Content.Headers.ContentType?.MediaType switch
    {
        "text/event-stream" => [.. "\n\n"u8],
        "application/x-ndjson" when path.StartsWithSegments("/api") => [.. "\n"u8],
        _ => [],
    };

    private byte[] _buffer = new byte[8 << 10];
    private Stream? _stream;
    private int _start, _end;

    public bool IsStream => _eventEnd.Length > 0;

    public bool HasMarks { get; } = response.Headers.Contains(DoorJournal.Header);

    /// <summary>The answer goes on at its router when this connection breaks.</summary>
    public bool IsDetached { get; } = response.Headers.Contains(LocalAnswers.Header);

    /// <summary>No other router can go on from what was read.</summary>
    public bool IsBound { get => field || !HasMarks; private set; }

    /// <summary>Valid until the next read.</summary>
    public ReadOnlyMemory<byte> Batch { get; private set; }

    /// <summary>The mark that followed the batch, if any.</summary>
    public byte[]? Mark { get; private set; }

    /// <summary>The message of the error event that ends the batch and the stream.</summary>
    public string? Error { get; private set; }

    /// <summary>The code of that error, if it is known.</summary>
    public string? Code { get; private set; }

    public bool IsLast { get; private set; }

    private Span<byte> Unread => _buffer.AsSpan(_start.._end);

    public static bool IsBreak(Exception fault) => fault is IOException or HttpRequestException;

    /// <summary>Reads the next batch. See <see cref="IsBreak"/> for its exceptions.</summary>
    public async Task ReadAsync()
    {
        Mark = null;
        var whole = 0;
        while (!(IsStream ? TryTakeEvents(ref whole) : TryTakePiece()))
        {
            if (await FillAsync())
                continue;
            if (IsStream && whole < Unread.Length)
                throw new IOException("The stream ends within an event.");
            IsLast = true;
            Take(Unread.Length);
            return;
        }
    }

    private bool TryTakePiece()
    {
        Take(Unread.Length < MaxDocumentBytes ? 0 : Unread.Length);
        return !Batch.IsEmpty;
    }

    /// <summary>Events wait for their mark, so the client never has more than the journal explains.</summary>
    /// <param name="whole">Bytes of the events that wait.</param>
    private bool TryTakeEvents(ref int whole)
    {
        while (Unread[whole..].IndexOf(_eventEnd) is >= 0 and var length)
        {
            var next = Unread.Slice(whole, length);
            if (next.StartsWith(DoorErrors.CodePrefix))
            {
                Code = Encoding.UTF8.GetString(next[DoorErrors.CodePrefix.Length..]).Trim('"');
                Unread[(whole + length + _eventEnd.Length)..].CopyTo(Unread[whole..]);
                _end -= length + _eventEnd.Length;
                continue;
            }
            if (HasMarks && next.StartsWith(DoorJournal.MarkPrefix))
            {
                Mark = next[DoorJournal.MarkPrefix.Length..].ToArray();
                IsBound = DoorJournal.BoundMark.SequenceEqual(Mark);
                Take(whole);
                _start += length + _eventEnd.Length;
                return true;
            }
            whole += length + _eventEnd.Length;
            IsLast = (Error = RouterErrors.MessageOf(next)) is not null;
            if (HasMarks && !IsLast)
                continue;
            Take(whole);
            return true;
        }
        return false;
    }

    private void Take(int bytes) => (Batch, _start) = (_buffer.AsMemory(_start, bytes), _start + bytes);

    private async ValueTask<bool> FillAsync()
    {
        Unread.CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, _end < MaxBatchBytes ? 2 * _end : throw new IOException("An event is too large."));
        _stream ??= await _content.ReadAsStreamAsync(cancellationToken);
        var reading = _stream.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
        // Bytes that were waiting in a buffer say nothing of the home now.
        var watch = reading.IsCompleted ? null : wait;
        var read = watch is null ? await reading : await watch.ForAsync(reading.AsTask());
        if (response.IsSuccessStatusCode)
            watch?.OnBytes();
        _end += read;
        return read > 0;
    }
}
