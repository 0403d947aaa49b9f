using System.Buffers;
using System.IO.Pipelines;
using Mesh.Contracts.Requests;

namespace Router.Api.Http.Sending;

/// <summary>
/// An answer on its way to its reader. The response begins with the first byte, so that a failure before it still has its own status code. A reader that
/// takes nothing for <see cref="AnswerBuffers.ReaderTimeout"/> loses the connection. Once <paramref name="halted"/> is cancelled, which waits for whatever is just
/// being handed to the server, nothing goes out any more but a last word.
/// </summary>
internal sealed class AnswerBuffer : IDisposable
{
    /// <summary>Less than the server holds back before it makes its writer wait, so that slow progress is seen as progress.</summary>
    private const int Piece = 8 << 10;

    private readonly IReplyChannel _channel;
    private readonly string _contentType;
    private readonly AnswerBuffers _buffers;
    private readonly Pipe _pipe, _lastWord = new(new(pauseWriterThreshold: 0, useSynchronizationContext: false));
    private readonly CancellationTokenSource _gone;
    private readonly Lock _handing = new();
    private CancellationTokenRegistration _halted;
    private bool _isCut, _inEvent;

    public AnswerBuffer(IReplyChannel channel, string contentType, PipeOptions options, AnswerBuffers buffers, CancellationToken halted)
    {
        (_channel, _contentType, _pipe, _buffers) = (channel, contentType, new(options), buffers);
        _gone = CancellationTokenSource.CreateLinkedTokenSource(channel.Aborted);
        CutAt(halted);
    }

    public PipeWriter Writer => _pipe.Writer;

    /// <summary>The reader has left, or was given up.</summary>
    public CancellationToken ReaderGone => _gone.Token;

    /// <summary>The mesh was halted: what is written goes nowhere.</summary>
    public bool IsCut
    {
        get
        {
            lock (_handing)
                return _isCut;
        }
    }

    /// <summary>Something that was written was dropped.</summary>
    public bool HasDropped { get; private set; }

    /// <summary>What follows on an answer that was cut; see <see cref="EndAsync"/>.</summary>
    public PipeWriter LastWord => _lastWord.Writer;

    private ReadOnlySpan<byte> EventEnd => EventStream.EndOf(_contentType);

    /// <summary>For a buffer that was made before its request had a token for halts.</summary>
    public void CutAt(CancellationToken halted)
    {
        _halted.Dispose();
        _halted = halted.UnsafeRegister(static buffer => ((AnswerBuffer)buffer!).Cut(), this);
    }

    /// <summary>Sends what is written until the writer has completed. Ends quietly when the reader is gone.</summary>
    public Task SendAsync() => SendAsync(_pipe.Reader, isLastWord: false);

    /// <summary>Sends the last word. A reader that has half an event loses the connection instead: that event cannot be ended without the rest of it.</summary>
    public async Task EndAsync()
    {
        await _lastWord.Writer.CompleteAsync();
        if (_inEvent)
            _channel.Abort();
        else
            await SendAsync(_lastWord.Reader, isLastWord: true);
    }

    /// <summary>Of a document that was cut: an error as long as nothing of it went out, else the connection goes, since half a document cannot be ended well.</summary>
    /// <exception cref="ApiException">503: the mesh is halted.</exception>
    public void EndDocument()
    {
        if (!HasDropped)
            return;
        if (!_channel.HasStarted)
            throw ApiErrors.Halted();
        _channel.Abort();
    }

    public void Dispose()
    {
        _halted.Dispose();
        _gone.Dispose();
    }

    private void Cut()
    {
        lock (_handing)
            _isCut = true;
    }

    private async Task SendAsync(PipeReader reader, bool isLastWord)
    {
        try
        {
            while (true)
            {
                var read = await reader.ReadAsync(_gone.Token);
                if (read.Buffer.IsEmpty && read.IsCompleted)
                    break;
                var piece = Next(read.Buffer);
                if (Hand(piece, isLastWord) is { } flush)
                    await AwaitAsync(flush);
                reader.AdvanceTo(piece.End);
            }
        }
        catch (OperationCanceledException) when (_gone.IsCancellationRequested)
        {
        }
        finally
        {
            await reader.CompleteAsync();   // a writer that waits goes on
        }
    }

    /// <summary>Of events as many whole ones as fit, so that an answer that is cut does not end within one; else as much as fits.</summary>
    private ReadOnlySequence<byte> Next(ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length <= Piece)
            return buffer;
        var piece = buffer.Slice(0, Piece);
        if (EventEnd.IsEmpty)
            return piece;
        Span<byte> bytes = stackalloc byte[(int)piece.Length];
        piece.CopyTo(bytes);
        return bytes.LastIndexOf(EventEnd) is >= 0 and var end ? piece.Slice(0, end + EventEnd.Length) : piece;
    }

    /// <summary>Gives a piece to the server, all of it before a halt is acknowledged or none.</summary>
    private ValueTask<FlushResult>? Hand(ReadOnlySequence<byte> piece, bool isLastWord)
    {
        lock (_handing)
        {
            if (_isCut && !isLastWord)
            {
                HasDropped = true;
                return null;
            }
            _inEvent = !EndsEvent(piece);
            return _channel.WriteAsync(piece, _contentType, _gone.Token);
        }
    }

    private bool EndsEvent(ReadOnlySequence<byte> piece)
    {
        Span<byte> end = stackalloc byte[EventEnd.Length];
        if (piece.Length < end.Length)
            return false;
        piece.Slice(piece.Length - end.Length).CopyTo(end);
        return end.SequenceEqual(EventEnd);
    }

    private async ValueTask AwaitAsync(ValueTask<FlushResult> flush)
    {
        bool taken;
        try
        {
            var result = flush.IsCompleted ? await flush : await flush.AsTask().WaitAsync(_buffers.ReaderTimeout, _buffers.Time);
            taken = !result.IsCompleted && !result.IsCanceled;
        }
        catch (TimeoutException)
        {
            _buffers.OnStalled(_channel);
            _channel.Abort();
            taken = false;
        }
        if (taken)
            return;
        await _gone.CancelAsync();
        _gone.Token.ThrowIfCancellationRequested();
    }
}
