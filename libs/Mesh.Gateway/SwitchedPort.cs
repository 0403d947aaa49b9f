using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Gateway;

/// <summary>A port that opens and closes while Kestrel runs. While it is closed there is no socket.</summary>
internal sealed class SwitchedPort(IPEndPoint address) : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    private readonly Lock _gate = new();
    private readonly Lazy<SocketConnectionContextFactory> _contexts = new(() => new(new(), NullLogger.Instance));
    private readonly ConcurrentDictionary<ConnectionContext, bool> _connections = [];

    /// <summary>Has the socket while the port is open, and null once Kestrel stops.</summary>
    private volatile TaskCompletionSource<Socket?> _open = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public EndPoint EndPoint { get; } = new SwitchedEndPoint(address);

    /// <exception cref="SocketException">The port is taken.</exception>
    public void Open()
    {
        lock (_gate)
        {
            if (_open.Task.IsCompleted)
                return;
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(address);
                socket.Listen();
                _open.SetResult(socket);
            }
            catch (SocketException)
            {
                socket.Dispose();
                throw;
            }
        }
    }

    /// <summary>Also ends the connections that came through it.</summary>
    public void Close()
    {
        lock (_gate)
            StopListening();
        foreach (var connection in _connections.Keys)
            connection.Abort(new("The mesh was closed to the local network."));
    }

    public bool CanBind(EndPoint endpoint) => endpoint == EndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => new(this);

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (_open is var open && await open.Task.WaitAsync(cancellationToken) is { } socket)
            try
            {
                var accepted = await socket.AcceptAsync(cancellationToken);
                accepted.NoDelay = true;
                var connection = _contexts.Value.Create(accepted);
                _connections[connection] = true;
                connection.ConnectionClosed.Register(() => _connections.TryRemove(connection, out _));
                if (open != _open)
                    connection.Abort();
                return connection;
            }
            catch (Exception fault) when (fault is SocketException or ObjectDisposedException)
            {
                // The port was closed, or the caller left before it was accepted.
            }
        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            StopListening();
            _open.TrySetResult(null);
        }
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        await UnbindAsync();
        if (_contexts.IsValueCreated)
            _contexts.Value.Dispose();
    }

    private void StopListening()
    {
        if (_open.Task is not { IsCompleted: true, Result: { } socket })
            return;
        _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
        socket.Dispose();
    }

    /// <summary>Kestrel's own transport would bind an <see cref="IPEndPoint"/> at once.</summary>
    private sealed class SwitchedEndPoint(IPEndPoint address) : EndPoint
    {
        public override string ToString() => address.ToString();
    }
}
