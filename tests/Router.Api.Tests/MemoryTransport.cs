using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests;

/// <summary>
/// Lets Kestrel serve the router's first address in memory. ASP.NET's TestServer would leave out Kestrel's limits and its checks of headers.
/// The port is reserved, but it listens only once a test needs it for a browser, a command or another client.
/// </summary>
internal sealed class MemoryTransport : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    private readonly Channel<ConnectionContext> _accepted = Channel.CreateUnbounded<ConnectionContext>();
    private readonly Lazy<IConnectionListener> _sockets;
    private readonly MemoryPool<byte> _pool;
    private Socket? _port;

    public MemoryTransport(IMemoryPoolFactory<byte> pools, IOptions<SocketTransportOptions> options) =>
        (_sockets, _pool) = (new(() => Listen(options)), pools.Create());

    public EndPoint EndPoint { get; private set; } = null!;

    public bool CanBind(EndPoint endpoint) => _port is null && endpoint.Equals(new IPEndPoint(IPAddress.Loopback, 0));

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        _port = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        EndPoint = _port.LocalEndPoint!;
        return new(this);
    }

    /// <summary>A router whose settings name another address has only its sockets.</summary>
    public HttpMessageHandler CreateHandler() => new SocketsHttpHandler { ConnectCallback = _port is null ? null : (_, _) => new(Connect()) };

    public void OpenPort() => _ = _port is null || _accepted.Reader.Completion.IsCompleted ? null : _sockets.Value;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _accepted.Reader.WaitToReadAsync(cancellationToken) && _accepted.Reader.TryRead(out var connection) ? connection : null;

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _accepted.Writer.TryComplete();
        if (_sockets.IsValueCreated)
            await _sockets.Value.UnbindAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        _port?.Dispose();
        _pool.Dispose();
        if (_sockets.IsValueCreated)
            await _sockets.Value.DisposeAsync();
    }

    private Stream Connect()
    {
        var connection = new MemoryConnection(EndPoint, _pool);
        return _accepted.Writer.TryWrite(connection) ? connection.Client : throw new SocketException((int)SocketError.ConnectionRefused);
    }

    private IConnectionListener Listen(IOptions<SocketTransportOptions> options)
    {
        // Every other address is bound by now.
        options.Value.CreateBoundListenSocket = _ => _port!;
        var listener = new SocketTransportFactory(options, NullLoggerFactory.Instance).BindAsync(EndPoint).AsTask().GetAwaiter().GetResult();
        _ = Task.Run(async () =>
        {
            while (await listener.AcceptAsync() is { } connection)
                if (!_accepted.Writer.TryWrite(connection))
                    await connection.DisposeAsync();
        });
        return listener;
    }
}
