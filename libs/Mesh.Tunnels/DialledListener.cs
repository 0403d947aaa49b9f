using System.Net;
using System.Threading.Channels;
using Mesh.Governance.Http.Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Mesh.Tunnels;

/// <summary>Where connections come from that this machine has dialled itself. No port is open.</summary>
public sealed class DialledEndPoint : EndPoint
{
    public override string ToString() => "the gateways";
}

/// <summary>Has Kestrel serve connections that were dialled as if they had been accepted.</summary>
public sealed class DialledListener(TimeProvider? time = null) : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    private readonly Channel<ConnectionContext> _dialled = Channel.CreateUnbounded<ConnectionContext>();
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private long _since;
    private int _open;

    public EndPoint EndPoint { get; private set; } = new DialledEndPoint();

    /// <summary>How long it has had a connection without a break. Null: it has none.</summary>
    public TimeSpan? ConnectedFor => Volatile.Read(ref _open) > 0 ? _time.GetElapsedTime(Volatile.Read(ref _since)) : null;

    /// <summary>Has the server speak HTTP/2 on the dialled connections. Their streams rest between answers.</summary>
    public void Listen(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.Http2.InitialStreamWindowSize = 1 << 20;
        kestrel.Limits.Http2.InitialConnectionWindowSize = 4 << 20;
        kestrel.Limits.Http2.MaxStreamsPerConnection = 1000;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Listen(EndPoint, listen => listen.Protocols = HttpProtocols.Http2);
    }

    public bool CanBind(EndPoint endpoint) => endpoint is DialledEndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        EndPoint = endpoint;
        return ValueTask.FromResult<IConnectionListener>(this);
    }

    /// <summary>Serves a connection until it ends.</summary>
    public Task ServeAsync(Stream stream, CancellationToken cancellationToken) => ServeAsync(stream, null, cancellationToken);

    /// <summary>The home that TLS has proved becomes a feature of the connection's requests.</summary>
    public async Task ServeAsync(Stream stream, HomeNumber? home, CancellationToken cancellationToken)
    {
        await using var connection = new DialledConnection(stream, _time);
        connection.Features.Set(home);
        if (!_dialled.Writer.TryWrite(connection))
            return;   // it is stopping
        await using var abort = cancellationToken.UnsafeRegister(static connection => ((ConnectionContext)connection!).Abort(), connection);
        if (Interlocked.Increment(ref _open) == 1)
            Volatile.Write(ref _since, _time.GetTimestamp());
        await connection.Ended;
        Interlocked.Decrement(ref _open);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await _dialled.Reader.WaitToReadAsync(cancellationToken))
            if (_dialled.Reader.TryRead(out var connection))
                return connection;
        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _dialled.Writer.TryComplete();
        return default;
    }

    public ValueTask DisposeAsync() => UnbindAsync();
}
