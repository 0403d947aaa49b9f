using System.Threading.Channels;
using Mesh.Contracts.Timing;
using Mesh.Inference.Splitting;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting.StageFiles;

/// <summary>The worker's end of a fetch. Hashes go ahead of the data, so that the line never waits for an answer or for the disk.</summary>
/// <param name="progress">Gets the bytes of the file that the host has.</param>
internal sealed class StageSender(StageCall call, StageFile file, Action<long> progress, TimeProvider time)
{
    private readonly Channel<Piece> _hashed = Channel.CreateBounded<Piece>(4);
    private readonly Queue<int> _needed = [];
    private readonly SendWindow _window = new(time);
    private byte[]? _buffer;
    private ReadOnlyMemory<byte> _unsent;
    private int _offered, _answered;

    private bool IsIdle => _offered == _answered && _window.IsEmpty;

    public async Task RunAsync(StageOrder order, CancellationToken cancellationToken)
    {
        using var silence = new Deadline(FileOffer.Timeout, time, cancellationToken);
        var offer = new FileOffer(order, file.Length, file.Pieces.Sum(piece => (long)piece.Length), file.Pieces.Count);
        await call.WriteJsonAsync(StageMessage.Begin, offer, silence.Token);
        Task? hashing = null;
        try
        {
            for (var done = offer.Length - offer.DataBytes; await call.ReadAsync(silence.Token) is var message and not StageMessage.Done;)
            {
                if (message == StageMessage.Incomplete && hashing is null)
                    hashing = Task.Run(() => HashAsync(silence.Token), CancellationToken.None);
                else if (message == StageMessage.Need && _answered < _offered)
                    _needed.Enqueue(_answered++);
                else if (message == StageMessage.Have && _answered < _offered)
                    progress(done += file.Pieces[_answered++].Length);
                else if (message == StageMessage.Written && !_window.IsEmpty)
                    progress(done += _window.OnWritten());
                else
                    throw StageCall.Unexpected(message);
                silence.Token.ThrowIfCancellationRequested();
                silence.Set(FileOffer.Timeout);
                await SendAsync(silence.Token);
            }
            progress(file.Length);
        }
        finally
        {
            await silence.CancelAsync();
            await (hashing ?? Task.CompletedTask);
        }
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        while (_window.HasRoom && (!_unsent.IsEmpty || _needed.Count > 0))
        {
            if (_unsent.IsEmpty)
                _unsent = Read(_needed.Dequeue(), _buffer ??= NewBuffer());
            var chunk = _unsent[..Math.Min(_unsent.Length, SendWindow.ChunkBytes)];
            _unsent = _unsent[chunk.Length..];
            _window.OnSent(chunk.Length);
            await call.WriteAsync(StageMessage.Data, chunk, cancellationToken);
        }
        if (IsIdle)
            await _hashed.Reader.WaitToReadAsync(cancellationToken);
        for (; _offered - _answered + _needed.Count < FileOffer.MaxOpenPieces && _hashed.Reader.TryRead(out var piece); _offered++)
            await call.WriteAsync(StageMessage.Piece, piece.ToRecord(), cancellationToken);
    }

    private async Task HashAsync(CancellationToken cancellationToken)
    {
        try
        {
            var buffer = NewBuffer();
            foreach (var (index, (offset, length)) in file.Pieces.Index())
                await _hashed.Writer.WriteAsync(new(offset, length, Piece.HashOf(Read(index, buffer).Span)), cancellationToken);
            _hashed.Writer.Complete();
        }
        catch (Exception fault)
        {
            _hashed.Writer.Complete(fault);
        }
    }

    private byte[] NewBuffer() => new byte[file.Pieces.Max(piece => piece.Length)];

    private Memory<byte> Read(int piece, byte[] buffer)
    {
        var bytes = buffer.AsMemory(0, file.Pieces[piece].Length);
        file.Read(piece, bytes.Span);
        return bytes;
    }
}
