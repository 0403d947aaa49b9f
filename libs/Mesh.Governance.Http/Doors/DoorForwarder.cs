using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Mesh.Governance.Http.Doors;

/// <summary>One hop of a door's request: from the machine to a gateway, or from there to a router.</summary>
public sealed class DoorForwarder : IDisposable
{
    /// <summary>An answer that is not streamed is silent until its end. A server that is gone is noticed much sooner, by TCP.</summary>
    private static readonly ForwarderRequestConfig Config = new() { ActivityTimeout = TimeSpan.FromHours(2), Version = HttpVersion.Version11 };

    private readonly IHttpForwarder _forwarder;
    private readonly string _unreachable;

    /// <param name="handler">From <c>HttpHandlers.Direct</c>.</param>
    /// <param name="unreachable">The message when no server takes the connection.</param>
    public DoorForwarder(IHttpForwarder forwarder, SocketsHttpHandler handler, Func<IEnumerable<Uri>> servers, string unreachable)
    {
        handler.ActivityHeadersPropagator = null;
        (handler.ConnectTimeout, handler.Expect100ContinueTimeout) = (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(10));
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(10);   // a new connection shows the newest certificate
        handler.MaxResponseDrainSize = 0;   // closing the connection is what cancels an answer
        handler.ConnectCallback ??= ConnectAsync;
        Failover = new(servers, handler);
        (_forwarder, Client, _unreachable) = (forwarder, new(Failover), unreachable);
    }

    public FailoverHandler Failover { get; }

    public HttpMessageInvoker Client { get; }

    /// <summary>Call it before the body is read.</summary>
    /// <returns>False: it has refused the request.</returns>
    public static async Task<bool> AdmitAsync(HttpContext context)
    {
        // A large body is not kept here, and the router has a limit for each route.
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        if (IsPlain(context.Request.Path.Value ?? ""))
            return true;
        await DoorErrors.SendAsync(context, 400, "invalid_url", "The path must not contain '..', a backslash or an encoded '%'.");
        return false;
    }

    /// <param name="client">Wraps <see cref="Client"/>.</param>
    public ValueTask<ForwarderError> SendAsync(HttpContext context, DoorTransform transform, HttpMessageInvoker? client = null) =>
        _forwarder.SendAsync(context, "http://mesh.invalid", client ?? Client, Config, transform);

    /// <summary>Tells the client of a failure, if there was one and it is not too late.</summary>
    public async Task ReportAsync(HttpContext context, ForwarderError error)
    {
        if (error == ForwarderError.None || context.Response.HasStarted || context.RequestAborted.IsCancellationRequested)
            return;
        var (status, code, message) = (error, context.GetForwarderErrorFeature()?.Exception) switch
        {
            (_, HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError }) => (503, DoorErrors.Unreachable, _unreachable),
            (ForwarderError.RequestBodyClient or ForwarderError.RequestCreation, _) or (_, BadHttpRequestException) =>
                (400, "invalid_request", "The request is malformed or incomplete."),
            (ForwarderError.RequestBodyDestination, _) => (502, DoorErrors.Unreachable, DoorErrors.StoppedReading),
            _ => (502, DoorErrors.Unreachable, DoorErrors.Broke),
        };
        await DoorErrors.SendAsync(context, status, code, message);
    }

    public void Dispose() => Client.Dispose();

    /// <summary>Each hop decodes a path once more, and it must stay under the prefix. Only a slash stays encoded, as in a model's name.</summary>
    private static bool IsPlain(string path) =>
        path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase) is var decoded && !decoded.AsSpan().ContainsAny('%', '\\') && !decoded.Split('/').Contains("..");

    /// <summary>The connection breaks after about 30 s without a sign of the other computer.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        const int TcpUserTimeout = 18;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 2);
            // Linux would repeat an unacknowledged request for a quarter of an hour.
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpUserTimeout, BitConverter.GetBytes(30_000));
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
