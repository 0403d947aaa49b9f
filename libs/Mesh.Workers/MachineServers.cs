using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Contracts.Streams;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Members;
using Mesh.Platform.Network;
using Mesh.Servers.Relaying;

namespace Mesh.Workers;

/// <summary>Reaches the servers of joined machines through a gateway's stream port, with the same tickets as a stream. Safe for concurrent use.</summary>
public sealed class MachineServers(ActorWorkers actors, TimeProvider time, NodeCertificate? certificate = null) : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly HttpMessageInvoker _http = new(CreateHandler(certificate));

    /// <param name="server">Its name in the ledger.</param>
    public IServer Open(ExpertId server, string machine)
    {
        StreamAdmission? known = null;
        return new RelayedServer(PostAsync, time);

        async Task<HttpResponseMessage> PostAsync(HttpContent content, CancellationToken cancellationToken)
        {
            // A ticket saves a call of the actor, but its gateway may have restarted or lost the machine since.
            if (known is { } old && old.ExpiresAt > time.GetUtcNow() && await TryPostAsync(old, machine, content, cancellationToken) is { } response)
                return response;
            known = await AdmitAsync(server, cancellationToken);
            return await TryPostAsync(known, machine, content, cancellationToken) ?? throw new ServerException("Its machine does not take the request.");
        }
    }

    public void Dispose() => _http.Dispose();

    private static SocketsHttpHandler CreateHandler(NodeCertificate? certificate)
    {
        var handler = HttpHandlers.Direct(ConnectTimeout);
        handler.ConnectCallback = (context, cancellationToken) => ConnectAsync(context, certificate, cancellationToken);
        handler.KeepAlivePingDelay = ConnectTimeout;
        handler.KeepAlivePingTimeout = 2 * ConnectTimeout;
        handler.KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests;
        handler.EnableMultipleHttp2Connections = true;
        return handler;
    }

    /// <summary>The node's certificate is renewed while this client lives, so TLS is set up for each connection.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, NodeCertificate? certificate, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            var plain = new NetworkStream(socket, ownsSocket: true);
            if (context.InitialRequestMessage.RequestUri!.Scheme != Uri.UriSchemeHttps)
                return plain;
            var options = await (certificate ?? throw new AuthenticationException("This router has no certificate.")).DialAsync(NodeKind.Worker, cancellationToken);
            (options.TargetHost, options.ApplicationProtocols) = (context.DnsEndPoint.Host, [SslApplicationProtocol.Http2]);
            var secure = new SslStream(plain);
            await secure.AuthenticateAsClientAsync(options, cancellationToken);
            return secure;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<StreamAdmission> AdmitAsync(ExpertId server, CancellationToken cancellationToken)
    {
        try
        {
            return await actors.AdmitAsync(new(server), cancellationToken);
        }
        catch (ExpertUnreachableException fault)
        {
            throw new ServerException(fault.Reason);
        }
    }

    /// <returns>Null: the gateway or the machine has not taken it.</returns>
    private async Task<HttpResponseMessage?> TryPostAsync(StreamAdmission admission, string machine, HttpContent content, CancellationToken cancellationToken)
    {
        // It is not disposed, because that would dispose the caller's content.
        var request = new HttpRequestMessage(HttpMethod.Post, new Uri(new(admission.StreamUrl), $"server?machine={machine}"))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Authorization = new(StreamContract.TicketScheme, admission.Ticket) },
            Content = content,
        };
        try
        {
            var response = await _http.SendAsync(request, cancellationToken);
            if (response.IsSuccessStatusCode)
                return response;
            response.Dispose();
            return null;
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
