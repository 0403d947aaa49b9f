using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Mesh.Splitting.StageHosting;

/// <summary>One end of a pair of pipes. Disposing either end ends both, also while they are read or written. What was written can still be read.</summary>
internal sealed class MemoryLink : DuplexStream
{
    private static readonly PipeOptions Options =
        new(pauseWriterThreshold: 1 << 20, resumeWriterThreshold: 1 << 19, minimumSegmentSize: 64 << 10, useSynchronizationContext: false);

    private readonly Pipe _in, _out;
    private readonly CancellationTokenSource _closed;

    private MemoryLink(Pipe input, Pipe output, CancellationTokenSource closed) => (_in, _out, _closed) = (input, output, closed);

    /// <param name="serve">Gets the other end, until it returns or fails.</param>
    public static MemoryLink To(Func<Stream, CancellationToken, Task> serve)
    {
        var near = new MemoryLink(new(Options), new(Options), new());
        _ = Task.Run(async () =>
        {
            await using var far = new MemoryLink(near._out, near._in, near._closed);
            await serve(far, far._closed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
        return near;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_closed.IsCancellationRequested)
            _in.Reader.CancelPendingRead();
        var bytes = (await _in.Reader.ReadAsync(cancellationToken)).Buffer;
        var length = (int)Math.Min(bytes.Length, buffer.Length);
        bytes.Slice(0, length).CopyTo(buffer.Span);
        _in.Reader.AdvanceTo(bytes.GetPosition(length));
        return length;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_closed.IsCancellationRequested || (!buffer.IsEmpty && (await _out.Writer.WriteAsync(buffer, cancellationToken)).IsCanceled))
            throw new IOException("The link has ended.");
    }

    /// <summary>The pipes are not completed: that would give buffers back that another thread still copies.</summary>
    protected override void Dispose(bool disposing)
    {
        _ = _closed.CancelAsync();
        foreach (var pipe in (Pipe[])[_in, _out])
        {
            pipe.Reader.CancelPendingRead();
            pipe.Writer.CancelPendingFlush();
        }
        base.Dispose(disposing);
    }
}
