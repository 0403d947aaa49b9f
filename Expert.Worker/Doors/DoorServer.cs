using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using ServiceDefaults;
using Yarp.ReverseProxy.Forwarder;

namespace Expert.Worker.Doors;

/// <summary>The web server of a machine's door. It reads no addresses from the settings, so nothing can make it listen beyond loopback.</summary>
internal static class DoorServer
{
    public const string OriginsSetting = "Mesh:Router:AllowedOrigins";
    private const int MaxConnections = 1024;

    /// <returns>Null: the port cannot be had.</returns>
    public static async Task<WebApplication?> TryStartAsync(int port, IConfiguration settings, Func<IHttpForwarder, DoorForwarder> forwarder)
    {
        var app = Build(port, settings, forwarder);
        try
        {
            await app.StartAsync();
            return app;
        }
        catch (Exception fault) when (fault is IOException or SocketException)
        {
            await app.DisposeAsync();
            return null;
        }
    }

    private static WebApplication Build(int port, IConfiguration settings, Func<IHttpForwarder, DoorForwarder> forwarder)
    {
        var pages = new PageRules("door", settings.GetSection(OriginsSetting).Get<string[]>() ?? [], settings);
        var hosts = settings["AllowedHosts"]?.Split(';', StringSplitOptions.RemoveEmptyEntries);
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.MinResponseDataRate = null;   // the router decides how long a reader may pause
            kestrel.ListenLocalhost(port, listen => listen.Protocols = HttpProtocols.Http1);
        });
        builder.Services.AddHostFiltering(filter => filter.AllowedHosts = hosts is { Length: > 0 } ? hosts : ["*"]).AddCors(pages.AddPolicy);
        builder.Services.AddHttpForwarder().AddSingleton(services => forwarder(services.GetRequiredService<IHttpForwarder>()));
        // Enough for the refusals of a revoked machine to reach their clients.
        builder.Services.AddSingleton<IHostLifetime, CallersLifetime>().Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(2));
        var app = builder.Build();
        var mesh = app.Services.GetRequiredService<DoorForwarder>();
        app.UseHostFiltering().UseCors().Run(context => pages.RefusalOf(context.Request) is var (code, message)
            ? DoorErrors.SendAsync(context, StatusCodes.Status403Forbidden, code, message)
            : mesh.SendAsync(context, context.Request.Path, proof: null));
        return app;
    }
}
