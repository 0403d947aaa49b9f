using System.Net;
using System.Net.Security;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using ServiceDefaults;

namespace Expert.Worker.Streams;

/// <summary>
/// The two ports of a worker: the sidecar's (HTTP/1.1, <c>ASPNETCORE_URLS</c>) and the routers' (HTTP/2, <c>Mesh:StreamPort</c>; 0 takes a free port). The second one is bound
/// to loopback unless <c>Mesh:StreamAddress</c> names another address, and serves streams alone. There it speaks TLS where people govern, to routers of this mesh alone.
/// </summary>
internal sealed class StreamListener
{
    private ListenOptions? _stream;

    /// <summary>The bound port, once there is one.</summary>
    public int? Port => _stream?.IPEndPoint?.Port is > 0 and var port ? port : null;

    /// <summary>What routers are told: <c>Mesh:StreamHost</c>, else the bound address.</summary>
    public string AdvertisedHost { get; private set; } = "127.0.0.1";

    public bool IsTls { get; private set; }

    public Uri? Address => Port is { } port ? new UriBuilder(IsTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp, AdvertisedHost, port).Uri : null;

    public void Configure(WebApplicationBuilder builder)
    {
        var urls = builder.Configuration[WebHostDefaults.ServerUrlsKey] ?? "http://127.0.0.1:0";
        var address = IPAddress.Parse(builder.Configuration["Mesh:StreamAddress"] ?? "127.0.0.1");
        var streamPort = builder.Configuration.GetValue("Mesh:StreamPort", 0);
        AdvertisedHost = builder.Configuration["Mesh:StreamHost"] ?? (IPAddress.Any.Equals(address) ? Dns.GetHostName() : address.ToString());
        IsTls = !IPAddress.IsLoopback(address) && builder.Configuration.GetValue<bool>($"{GovernanceOptions.Section}:{nameof(GovernanceOptions.Enabled)}");
        // Endpoints in code replace the URLs of the configuration, so both ports are opened here.
        builder.Configuration.AddInMemoryCollection([new(WebHostDefaults.ServerUrlsKey, "")]);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.Http2.InitialStreamWindowSize = 1 << 20;
            kestrel.Limits.Http2.InitialConnectionWindowSize = 4 << 20;
            kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromMinutes(2);
            kestrel.Limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(10);
            // A stream rests between completions; who reads too slowly is found out by what piles up.
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.ListenHttp1(urls);
            kestrel.Listen(address, streamPort, options =>
            {
                options.Protocols = HttpProtocols.Http2;
                _stream = options;
                if (IsTls)
                    options.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = connection => HandshakeAsync(kestrel.ApplicationServices.GetRequiredService<NodeCertificate>(), connection.CancellationToken) });
            });
        });
    }

    private static async ValueTask<SslServerAuthenticationOptions> HandshakeAsync(NodeCertificate certificate, CancellationToken cancellationToken)
    {
        var options = await certificate.ServeAsync(shown => certificate.IsOf(shown, NodeKind.Router), cancellationToken);
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        return options;
    }
}
