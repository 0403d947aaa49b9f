using System.Net;
using System.Net.Security;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Settings;
using Mesh.Platform.Network;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Router.Api.Http.Security;

/// <summary>
/// Listens for other devices, and marks their connections. Only the socket's addresses decide that, so no header can change it.
/// Under a wildcard, connections to localhost come here too. They get neither the mark nor TLS.
/// </summary>
internal sealed partial class NetworkListener(NetworkEndpoint endpoint, ILogger<NetworkListener> log)
{
    /// <summary>Well below the server's limit, so that the network cannot lock out the owner.</summary>
    private const int MaxConnections = 1024;

    private int _connections;

    public static bool Accepted(HttpContext context) => context.Features.Get<NetworkListener>() is not null;

    /// <summary>After the routing.</summary>
    public static void CheckRoute(HttpContext context)
    {
        if (Accepted(context) && context.RouteIs(RouteTraits.NotOnNetwork))
            throw NotServed();
    }

    public static HttpException NotServed() =>
        new(StatusCodes.Status403Forbidden, "This route is for the mesh's own services. It is not served on the network.", "not_on_network");

    public void Open(KestrelServerOptions kestrel)
    {
        foreach (var address in endpoint.Addresses)
            kestrel.Listen(address, endpoint.Port, Configure);
    }

    private void Configure(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1;
        ConnectionDelegate? afterTls = null;
        listen.Use(next => connection => IsOfLocalhost(connection) ? afterTls!(connection) : ServeAsync(connection, next));
        if (endpoint.Certificate is { } certificate)
            listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(OptionsOf(certificate)) });
        listen.Use(next => afterTls = next);
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Features.Set(this);
        try
        {
            if (Interlocked.Increment(ref _connections) <= MaxConnections)
                await next(connection);
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    private SslServerAuthenticationOptions OptionsOf(ServerCertificate certificate)
    {
        try
        {
            certificate.Refresh();
        }
        catch (SettingException fault)
        {
            LogNotRenewed(fault.Message);
        }
        return new() { ServerCertificateContext = certificate.Context };
    }

    private static bool IsOfLocalhost(ConnectionContext connection) =>
        AddressOf(connection.LocalEndPoint) is var to && (to.Equals(IPAddress.Loopback) || to.Equals(IPAddress.IPv6Loopback))
        && IPAddress.IsLoopback(AddressOf(connection.RemoteEndPoint));

    private static IPAddress AddressOf(EndPoint? end) =>
        end is not IPEndPoint { Address: var address } ? IPAddress.None : address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    [LoggerMessage(LogLevel.Warning, "Still using the old certificate: {Fault}")]
    private partial void LogNotRenewed(string fault);
}
