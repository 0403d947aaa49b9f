using System.ComponentModel;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http.Certificates;
using Mesh.Platform.Network;

namespace Mesh.Joining.Dialling;

/// <summary>A gateway, and the mesh that its certificate proved it to be of.</summary>
public sealed record ProvedGateway(string Address, string Mesh, string Authority);

/// <summary>Learns from a TLS handshake whose gateway is at an address. It sends nothing else.</summary>
public static class GatewayProbe
{
    public const string LostHome =
        "If this machine's mesh is lost, run `mesh leave` and then `mesh join` to pair anew. The model files stay.";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Tries all addresses at once, and returns the first that proves itself.</summary>
    /// <param name="authority">Null: that of any mesh.</param>
    /// <exception cref="HttpRequestException">None does.</exception>
    public static async Task<ProvedGateway> FirstAsync(IEnumerable<string> addresses, string? authority, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Timeout, time, cancellationToken);
        var faults = new List<HttpRequestException>();
        await foreach (var probe in Task.WhenEach(addresses.Select(address => ProveAsync(address, authority, deadline.Token))))
            try
            {
                var proved = await probe;
                await deadline.CancelAsync();
                return proved;
            }
            catch (HttpRequestException fault)
            {
                faults.Add(fault);
            }
        cancellationToken.ThrowIfCancellationRequested();
        throw new HttpRequestException(string.Join(' ', faults.Select(fault => fault.Message)), faults.FirstOrDefault());
    }

    private static async Task<ProvedGateway> ProveAsync(string address, string? authority, CancellationToken cancellationToken)
    {
        (string Mesh, string Authority)? shown = null;
        try
        {
            var url = new Uri($"https://{address}");
            using var client = new TcpClient();
            await client.ConnectAsync(url.IdnHost, url.Port, cancellationToken);
            await using var tls = new SslStream(client.GetStream());
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = url.IdnHost,
                EnabledSslProtocols = NodeCertificate.Protocols,
                AllowTlsResume = false,
                CertificateChainPolicy = MeshTrust.NoSystemRoots(),
                RemoteCertificateValidationCallback = (_, certificate, _, _) => (shown = MeshTrust.MeshOfNode(certificate)) is not null,
            }, cancellationToken);
        }
        catch (Exception fault) when (fault is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            throw new HttpRequestException(fault switch
            {
                SocketException => $"{address} cannot be reached: {fault.Message.TrimEnd('.')}. Check that the mesh runs with --lan."
                    + LocalNetworkPrivacy.AdviceFor(fault),
                OperationCanceledException => $"{address} does not answer. A firewall may block that port.",
                AuthenticationException { InnerException: Win32Exception cause } =>
                    $"The server at {address} is not a gateway of a mesh, or this system's TLS failed: {cause.Message.TrimEnd('.')}.",
                _ => $"The server at {address} is not a gateway of a mesh.",
            }, fault);
        }
        return shown is { } of && of.Authority == (authority ?? of.Authority)
            ? new(address, of.Mesh, of.Authority)
            : throw new HttpRequestException($"The gateway at {address} belongs to another mesh. Nothing was sent to it. {LostHome}");
    }
}
