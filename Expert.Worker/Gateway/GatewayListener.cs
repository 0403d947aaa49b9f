using System.Net;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Expert.Worker.Gateway;

/// <summary>The port that machines dial: TLS with the node's certificate of the mesh. Who has none yet may only ask to join.</summary>
internal sealed class GatewayListener
{
    /// <summary>Null: this worker is no gateway.</summary>
    public int? Port { get; private set; }

    /// <summary>What machines are told to dial, <c>host:port</c>.</summary>
    public string Advertised { get; private set; } = "";

    public GatewayConnections Connections { get; } = new();

    /// <exception cref="SettingException">The address is none.</exception>
    public void Configure(WebApplicationBuilder builder)
    {
        var options = builder.Configuration.GetSection(GatewayOptions.Section).Get<GatewayOptions>() ?? new();
        if (options.Address.Length == 0)
            return;
        if (!IPAddress.TryParse(options.Address, out var address))
            throw new SettingException($"Mesh__Gateway__Address is '{options.Address}'; it must be an address of this machine, such as 192.168.1.10, or 0.0.0.0 for all of them.");
        Port = options.Port;
        var host = options.Host.Length > 0 ? options.Host : address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) ? Dns.GetHostName() : new UriBuilder(Uri.UriSchemeHttps, options.Address).Host;
        Advertised = host.LastIndexOf(':') > host.LastIndexOf(']') ? host : $"{host}:{options.Port}";
        if (!Uri.TryCreate($"https://{Advertised}", UriKind.Absolute, out _) || Advertised.Contains('/'))
            throw new SettingException($"Mesh__Gateway__Host is '{options.Host}'; it must be a name or an address with an optional port, such as mesh.example:8443.");
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, options.Port, listen =>
        {
            // A tunnel begins as an upgrade, which HTTP/2 does not have; inside it is HTTP/2.
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => connection => Connections.ServeAsync(connection, next));   // before TLS, so that a connection counts while it is silent too
            // A certificate is asked for and not needed: who has none yet may ask to join.
            listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = connection => kestrel.ApplicationServices.GetRequiredService<NodeCertificate>().ServeAsync(admits: null, connection.CancellationToken) });
        }));
    }
}

/// <summary>Marks the endpoints that belong to the gateway's port.</summary>
internal sealed class GatewayPortOnly;
