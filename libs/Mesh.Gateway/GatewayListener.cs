using System.Net;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Discovery;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Mesh.Gateway;

/// <summary>The port that machines dial: TLS with the node's certificate of the mesh. Who has none yet may only ask to join.</summary>
public sealed class GatewayListener
{
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IPAddress _address = IPAddress.Any;
    private string _configured = "";
    private bool _hasHost;

    /// <summary>Null if a setting names the address. The port is then always open.</summary>
    private SwitchedPort? _switched;

    /// <summary>Null: this worker is never a gateway.</summary>
    public int? Port { get; private set; }

    /// <summary>What machines are told to dial, <c>host:port</c>.</summary>
    /// <remarks>The switch does not rename a port that is always open. A machine would dial both names.</remarks>
    public string Advertised => _switched is null ? _configured : LanAddress;

    /// <summary>What new machines are told.</summary>
    public string LanAddress => IsLan && !_hasHost && Interfaces() is [var best, ..] ? $"{best.Address}:{Port}" : _configured;

    /// <summary>Whether the mesh is open to the local network.</summary>
    public bool IsLan { get; private set; }

    public bool IsOpen => Port is not null && (_switched is null || IsLan);

    /// <summary>Completes when the port opens or closes, or its address changes.</summary>
    public Task Changed => _changed.Task;

    internal GatewayConnections Connections { get; } = new();

    private bool IsOnAllAddresses => _address.Equals(IPAddress.Any) || _address.Equals(IPAddress.IPv6Any);

    /// <summary>AppHost and <c>mesh serve</c> give each worker a port. In a cluster, the switch opens only the workers that have one of these settings.</summary>
    public static bool CanOpen(IConfiguration settings) => settings[$"{GatewayOptions.Section}:{nameof(GatewayOptions.Address)}"] is { Length: > 0 }
        || (settings.GetValue<bool>($"{GovernanceOptions.Section}:{nameof(GovernanceOptions.Enabled)}")
            && (settings[$"{GatewayOptions.Section}:{nameof(GatewayOptions.Port)}"] is { Length: > 0 } || settings.GetValue<bool?>("Mesh:Lan") == true));

    /// <summary>Those that it listens on.</summary>
    public LanInterface[] Interfaces() => Array.FindAll(LanInterface.All(), card => IsOnAllAddresses || card.Address.Equals(_address));

    /// <exception cref="System.Net.Sockets.SocketException">The port is taken.</exception>
    public void SetLan(bool isOn)
    {
        if (isOn)
            _switched?.Open();
        else
            _switched?.Close();
        IsLan = isOn;
        NoteChange();
    }

    public void NoteChange() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public async Task WaitUntilOpenAsync(CancellationToken cancellationToken)
    {
        for (var changed = Changed; !IsOpen; changed = Changed)
            await changed.WaitAsync(cancellationToken);
    }

    /// <exception cref="SettingException">The address is none.</exception>
    public void Configure(WebApplicationBuilder builder)
    {
        var options = builder.Configuration.GetSection(GatewayOptions.Section).Get<GatewayOptions>() ?? new();
        if (!CanOpen(builder.Configuration))
            return;
        if (!IPAddress.TryParse(options.Address.Length > 0 ? options.Address : "0.0.0.0", out var address))
            throw new SettingException($"Mesh__Gateway__Address is '{options.Address}'; it must be an address of this machine, such as 192.168.1.10, or 0.0.0.0 for all of them.");
        (Port, _address, _hasHost) = (options.Port, address, options.Host.Length > 0);
        var host = _hasHost ? options.Host : IsOnAllAddresses ? Dns.GetHostName() : new UriBuilder(Uri.UriSchemeHttps, options.Address).Host;
        _configured = host.LastIndexOf(':') > host.LastIndexOf(']') ? host : $"{host}:{options.Port}";
        if (!Uri.TryCreate($"https://{Advertised}", UriKind.Absolute, out _) || Advertised.Contains('/'))
            throw new SettingException($"Mesh__Gateway__Host is '{options.Host}'; it must be a name or an address with an optional port, such as mesh.example:8443.");
        if (options.Address.Length == 0)
            builder.Services.AddSingleton<IConnectionListenerFactory>(_switched = new(new(address, options.Port)));
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(_switched?.EndPoint ?? new IPEndPoint(address, options.Port), listen =>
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
public sealed class GatewayPortOnly;
