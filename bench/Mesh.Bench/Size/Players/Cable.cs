using System.Collections.Concurrent;
using System.Net.Sockets;

namespace Mesh.Bench.Size.Players;

/// <summary>The network of one machine. It counts bytes, and can be cut.</summary>
internal sealed class Cable
{
    private readonly ConcurrentDictionary<Socket, bool> _open = [];
    private volatile bool _isCut;
    private long _bytes;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Cutting resets all connections, without a word to the gateways.</summary>
    public bool IsCut
    {
        get => _isCut;
        set
        {
            _isCut = value;
            if (value)
                foreach (var socket in _open.Keys)
                    socket.Close(0);
        }
    }

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _open[socket] = true;   // first, so that no cut misses it
        try
        {
            if (IsCut)
                throw new SocketException((int)SocketError.NetworkUnreachable);
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            return new Counted(this, socket);
        }
        catch
        {
            _open.TryRemove(socket, out _);
            socket.Dispose();
            throw;
        }
    }

    private sealed class Counted(Cable cable, Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await base.ReadAsync(buffer, cancellationToken);
            Interlocked.Add(ref cable._bytes, count);
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Interlocked.Add(ref cable._bytes, buffer.Length);
            return base.WriteAsync(buffer, cancellationToken);
        }

        protected override void Dispose(bool disposing)
        {
            cable._open.TryRemove(Socket, out _);
            base.Dispose(disposing);
        }
    }
}
