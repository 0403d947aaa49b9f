using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Router.Api.Tests;

/// <summary>Two pipes in place of a socket. As there, either side may end it while the other reads or writes.</summary>
internal sealed class MemoryConnection : DefaultConnectionContext, IDuplexPipe, IMemoryPoolFeature
{
    /// <summary>No socket has the port 0.</summary>
    public static readonly IPEndPoint ClientEnd = new(IPAddress.Loopback, 0);

    private static readonly PipeOptions Options = new(useSynchronizationContext: false);

    private readonly Pipe _up = new(Options), _down = new(Options);
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _writing = new();
    private bool _isClosed;

    public MemoryConnection(EndPoint server, MemoryPool<byte> pool)
    {
        MemoryPool = pool;
        (Transport, Client, LocalEndPoint, RemoteEndPoint, ConnectionClosed) = (this, new ClientStream(this), server, ClientEnd, _closed.Token);
        Features.Set<IMemoryPoolFeature>(this);
    }

    public MemoryPool<byte> MemoryPool { get; }

    public Stream Client { get; }

    public PipeReader Input => _up.Reader;

    public PipeWriter Output => _down.Writer;

    public override void Abort(ConnectionAbortedException abortReason)
    {
        Close(abortReason);
        _down.Writer.CancelPendingFlush();
    }

    public override async ValueTask DisposeAsync()
    {
        Close(null);
        await _up.Reader.CompleteAsync();
        await _down.Writer.CompleteAsync();
    }

    private void Close(Exception? reason)
    {
        lock (_writing)
        {
            if (_isClosed)
                return;
            _isClosed = true;
            _up.Writer.CancelPendingFlush();
            _up.Writer.Complete(reason);
        }
        _ = _closed.CancelAsync();
    }

    private sealed class ClientStream(MemoryConnection connection) : Stream
    {
        private readonly Stream _input = connection._down.Reader.AsStream();

        public override bool CanRead => true;
        public override bool CanSeek => false;
        public override bool CanWrite => true;
        public override long Length => throw new NotSupportedException();
        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                return await _input.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            }
            catch (InvalidOperationException)
            {
                throw Closed();
            }
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            ValueTask<FlushResult> flush;
            lock (connection._writing)
                flush = connection._isClosed ? throw Closed() : connection._up.Writer.WriteAsync(buffer, cancellationToken);
            await flush.ConfigureAwait(false);
        }

        public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();
        public override void Write(byte[] buffer, int offset, int count) => WriteAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();
        public override void Flush() { }
        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;
        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            connection.Close(null);
            connection._down.Reader.CancelPendingRead();
            _input.Dispose();
            base.Dispose(disposing);
        }

        private static IOException Closed() => new("The connection is closed.");
    }
}
