using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Mesh.Contracts;
using Mesh.Gateway;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Sidecars;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Gateway;

/// <summary>A gateway's real port. Its clock stands still and connections may idle for an hour, so only the limit closes a connection.</summary>
public sealed class GatewayConnectionsTests : IAsyncLifetime
{
    private static readonly string Protocol = $"{MeshProtocol.Header}: {MeshProtocol.Number}\r\n";
    private static readonly string Ask = $"GET /mesh HTTP/1.1\r\nHost: gateway\r\n{Protocol}\r\n";
    private static readonly string Dial = $"GET /tunnel HTTP/1.1\r\nHost: gateway\r\nConnection: Upgrade\r\nUpgrade: {MachineTunnel.Protocol}\r\n{Protocol}\r\n";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];
    private readonly List<SslStream> _lines = [];
    private readonly TlsIdentity _sam;
    private readonly WebApplication _app;

    public GatewayConnectionsTests()
    {
        var node = new FakeNode();
        using var authority = MeshAuthority.Open(Path.Combine(_folder.Path, "authority.pem"), "lab", TimeProvider.System);
        using var gatewayKey = SigningKey.Create(node.Name);
        using var samKey = SigningKey.Create("sam");
        Certify(authority, gatewayKey, isMachine: false).Dispose();
        _sam = Certify(authority, samKey, isMachine: true);
        node.Configuration = new() { Mesh = "lab", Version = 2, Machines = [new("sam", samKey.Verifier.Text, [], Own: false)] };

        var builder = WebApplication.CreateBuilder([$"--Mesh:Data={_folder.Path}", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={_port}"]);
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.KeepAliveTimeout = TimeSpan.FromHours(1));
        var listener = new GatewayListener();
        listener.Configure(builder);
        builder.Services.AddSingleton<DeletionRelay>().RaiseOnLogOf<MachineTunnels>();
        builder.Services.AddSingleton(listener).AddSingleton<IMeshNode>(node).AddSingleton<MachineTunnels>().AddSingleton<NodeCertificate>();
        builder.Services.AddSingleton<TimeProvider>(new FakeTimeProvider(DateTimeOffset.UtcNow));
        builder.Services.AddSingleton<CertificateOffice>((_, _) => throw new HttpRequestException("The gateway has its certificate."));
        _app = builder.Build();
        _app.MapGateway();
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Over_the_limit_the_oldest_connection_is_closed_and_a_tunnel_stays()
    {
        Assert.StartsWith("HTTP/1.1 101", await SendAsync(await ConnectAsync(_sam.Certificate), Dial));
        // The gateway answers first and holds the tunnel then.
        var tunnels = _app.Services.GetRequiredService<MachineTunnels>();
        await Signals.UntilAsync(() => tunnels.Find("sam") is not null);
        var idle = new List<SslStream>();
        while (idle.Count < GatewayConnections.Most)
            idle.Add(await ConnectAsync(null));

        Assert.StartsWith("HTTP/1.1 200", await SendAsync(await ConnectAsync(null), Ask));

        Assert.Equal("", await ReadAsync(idle[0]));
        Assert.StartsWith("HTTP/1.1 200", await SendAsync(idle[1], Ask));
        Assert.NotNull(tunnels.Find("sam"));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_connection_that_has_ended_frees_its_place()
    {
        var first = await ConnectAsync(null);
        for (var count = 0; count < GatewayConnections.Most + 10; count++)
            await (await ConnectAsync(null)).DisposeAsync();
        Assert.StartsWith("HTTP/1.1 200", await SendAsync(first, Ask));
    }

    [Fact]
    public async Task A_machine_that_has_only_TLS_1_2_as_a_Mac_gets_its_tunnel() =>
        Assert.StartsWith("HTTP/1.1 101", await SendAsync(await ConnectAsync(_sam.Certificate, SslProtocols.Tls12), Dial));

    /// <summary>After a 4xx it would take itself for revoked.</summary>
    [Theory, InlineData("GET /mesh"), InlineData("GET /tunnel")]
    public async Task A_machine_without_a_protocol_is_told_that_the_home_is_away(string call) =>
        Assert.StartsWith("HTTP/1.1 503", await SendAsync(await ConnectAsync(_sam.Certificate), $"{call} HTTP/1.1\r\nHost: gateway\r\n\r\n"));

    [Fact]
    public async Task A_gateway_that_is_stopping_opens_no_tunnel()
    {
        var line = await ConnectAsync(_sam.Certificate);
        _app.Lifetime.StopApplication();
        Assert.StartsWith("HTTP/1.1 503", await SendAsync(line, Dial));
    }

    [Fact]
    public async Task A_node_offers_TLS_1_2_and_1_3_when_it_dials_another()
    {
        var options = await _app.Services.GetRequiredService<NodeCertificate>().DialAsync(default, CancellationToken.None);
        Assert.Equal(SslProtocols.Tls12 | SslProtocols.Tls13, options.EnabledSslProtocols);
    }

    public Task InitializeAsync() => _app.StartAsync();

    public async Task DisposeAsync()
    {
        _lines.ForEach(line => line.Dispose());
        await _app.DisposeAsync();
        _sam.Dispose();
        _folder.Dispose();
    }

    private TlsIdentity Certify(MeshAuthority authority, SigningKey key, bool isMachine)
    {
        var identity = new TlsIdentity(Path.Combine(_folder.Path, "nodes", key.Verifier.Name, "tls.pem"));
        var order = SignedAct.Parse<CertificateOrder>(SignedNote.Sign(identity.OrderOf("lab", key.Verifier.Name), key).ToString()).Act;
        identity.Take(authority.Issue(CertifiedName.Of("lab", key.Verifier, isMachine), Convert.FromBase64String(order.TlsKey)));
        return identity;
    }

    private async Task<SslStream> ConnectAsync(X509Certificate2? own, SslProtocols protocols = SslProtocols.None)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, _port);
        var line = new SslStream(new NetworkStream(socket, ownsSocket: true));
        _lines.Add(line);
        await line.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "gateway",
            EnabledSslProtocols = protocols,
            AllowTlsResume = false,
            LocalCertificateSelectionCallback = (_, _, _, _, _) => own!,
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        }).WaitAsync(Limit);
        return line;
    }

    private static async Task<string> SendAsync(SslStream line, string request)
    {
        await line.WriteAsync(Encoding.ASCII.GetBytes(request));
        return await ReadAsync(line);
    }

    /// <returns>The first bytes that come; nothing if the gateway has closed the connection.</returns>
    private static async Task<string> ReadAsync(SslStream line)
    {
        var bytes = new byte[32];
        try
        {
            return Encoding.ASCII.GetString(bytes, 0, await line.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false).AsTask().WaitAsync(Limit));
        }
        catch (IOException)
        {
            return "";
        }
    }
}
