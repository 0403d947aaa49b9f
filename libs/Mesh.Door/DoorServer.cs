using System.Net;
using System.Net.Sockets;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Network;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using ServiceDefaults;
using Yarp.ReverseProxy.Forwarder;

namespace Mesh.Door;

/// <summary>Puts a door into a web host. It reads no addresses from the settings, so nothing can make it listen beyond loopback.</summary>
public sealed class DoorServer(IConfiguration settings, Func<IHttpForwarder, DoorForwarder> forwarder, TimeProvider time)
    : IStartupFilter, IDisposable
{
    public const string OriginsSetting = "Mesh:Router:AllowedOrigins";
    private const int MaxConnections = 1024;

    /// <summary>Enough for the refusals of a revoked machine to reach their clients.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Those that no host has taken yet.</summary>
    private readonly Dictionary<EndPoint, Socket> _sockets = [];
    private int _port;

    /// <summary>Proves the account that joined, where the system cannot tell it.</summary>
    public string? Token { get; set; }

    /// <summary>Takes the port before there is a host. Connections wait until one has started.</summary>
    public bool TryListen(int port)
    {
        _port = port;
        foreach (var end in (IPEndPoint[])[new(IPAddress.Loopback, port), new(IPAddress.IPv6Loopback, port)])
            try
            {
                (_sockets[end] = SocketTransportOptions.CreateDefaultBoundListenSocket(end)).Listen();
            }
            catch (SocketException fault)
            {
                // A computer may lack IPv6.
                if (end.AddressFamily == AddressFamily.InterNetworkV6 && fault.SocketErrorCode != SocketError.AddressAlreadyInUse)
                    break;
                Dispose();
                return false;
            }
        return true;
    }

    /// <summary>On its port, the door comes before the host's own pipeline. It calls that only if the host has an <see cref="IDoorMachine"/>.</summary>
    public void AddTo(WebApplicationBuilder builder)
    {
        var pages = new PageRules("door", settings.GetSection(OriginsSetting).Get<string[]>() ?? [], settings);
        var hosts = settings["AllowedHosts"]?.Split(';', StringSplitOptions.RemoveEmptyEntries);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            (kestrel.AddServerHeader, kestrel.ConfigurationLoader) = (false, null);
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.MinResponseDataRate = null;   // the router decides how long a reader may pause
            kestrel.ListenLocalhost(_port, listen => listen.Protocols = HttpProtocols.Http1);
        });
        builder.Services.Configure<SocketTransportOptions>(transport => transport.CreateBoundListenSocket =
            end => _sockets.Remove(end, out var socket) ? socket : SocketTransportOptions.CreateDefaultBoundListenSocket(end));
        builder.Services.AddHostFiltering(filter => filter.AllowedHosts = hosts is { Length: > 0 } ? hosts : ["*"]).AddCors(pages.AddPolicy);
        builder.Services.AddHttpForwarder().AddSingleton<IStartupFilter>(this).AddSingleton(services =>
            new DoorMiddleware(forwarder(services.GetRequiredService<IHttpForwarder>()), new(pages, new LocalAccounts(), Token), time, services.GetService<IDoorMachine>()));
    }

    /// <summary>Runs the door with nothing behind it.</summary>
    /// <exception cref="IOException">An earlier host has closed the port, and another program has taken it.</exception>
    public Task RunAsync(CancellationToken stop)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddSingleton<IHostLifetime, CallersLifetime>().Configure<HostOptions>(host => host.ShutdownTimeout = ShutdownTimeout);
        AddTo(builder);
        return builder.Build().RunAsync(stop);
    }

    public void Dispose()
    {
        foreach (var socket in _sockets.Values)
            socket.Dispose();
        _sockets.Clear();
    }

    Action<IApplicationBuilder> IStartupFilter.Configure(Action<IApplicationBuilder> next) => app =>
    {
        var door = app.ApplicationServices.GetRequiredService<DoorMiddleware>();
        if (app.ApplicationServices.GetService<IAloneRecords>() is { } records)
            door.Carry(records);
        app.ApplicationServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() => door.CloseAfter(ShutdownTimeout));
        next(app.UseWhen(context => context.Connection.LocalPort == _port, port => port.UseHostFiltering().UseCors().Use(door.InvokeAsync)));
    };
}
