using Microsoft.AspNetCore.Connections;

namespace Mesh.Gateway;

/// <summary>
/// Bounds the connections at the gateway's port. Anybody can open them, and the worker needs its memory and file handles for token streams.
/// Over the limit the oldest one is closed: if the newest were refused, idle connections could keep every machine out.
/// </summary>
internal sealed class GatewayConnections
{
    /// <summary>Without tunnels. With fewer, machines that connect in a burst would close each other's handshakes.</summary>
    public const int Most = 2048;

    private readonly OrderedDictionary<string, ConnectionContext> _open = [];

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        Count(connection);
        try
        {
            await next(connection);
        }
        finally
        {
            Release(connection.ConnectionId);
        }
    }

    /// <summary>Stops counting a connection that has ended or has become a tunnel. Tunnels have their own bound: one for each machine.</summary>
    public void Release(string connectionId)
    {
        lock (_open)
            _open.Remove(connectionId);
    }

    /// <summary>Does not count a connection during a door's request, so that a long answer is never closed as the oldest. Such requests have their own bound.</summary>
    public async Task ExemptAsync(string connectionId, Func<Task> request)
    {
        ConnectionContext? connection;
        lock (_open)
            _open.Remove(connectionId, out connection);
        try
        {
            await request();
        }
        finally
        {
            if (connection is not null)
                Count(connection);
        }
    }

    private void Count(ConnectionContext connection)
    {
        ConnectionContext? oldest = null;
        lock (_open)
        {
            if (_open.Count == Most)
                _open.Remove(_open.GetAt(0).Key, out oldest);
            _open.Add(connection.ConnectionId, connection);
        }
        oldest?.Abort(new("This gateway has too many connections."));
    }
}
