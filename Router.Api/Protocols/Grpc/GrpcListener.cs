using System.Net;
using Mesh.Contracts.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Router.Api.Protocols.Grpc;

/// <summary>Where gRPC is served: HTTP/2 without TLS wants a port of its own, <c>Mesh:GrpcPort</c> on the router's address; without that setting there is none.</summary>
internal static class GrpcListener
{
    private const string Setting = "Mesh:GrpcPort";

    /// <param name="listenHttp">Opens the router's other addresses, which Kestrel then no longer takes from the settings.</param>
    public static void Open(WebApplicationBuilder builder, Action<KestrelServerOptions, string> listenHttp)
    {
        if (builder.Configuration.GetValue<int?>(Setting) is not { } port)
            return;
        if (port is < 0 or > 65535)
            throw new SettingException($"Mesh__GrpcPort is {port}; it must be 0 to 65535.");
        var urls = builder.Configuration[WebHostDefaults.ServerUrlsKey] ?? throw new SettingException("Mesh__GrpcPort needs addresses in 'urls', not in 'Kestrel:Endpoints'.");
        builder.Configuration.AddInMemoryCollection([new(WebHostDefaults.ServerUrlsKey, "")]);
        var first = BindingAddress.Parse(urls.Split(';')[0]);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            listenHttp(kestrel, urls);
            kestrel.Listen(IPAddress.TryParse(first.Host.Trim('[', ']'), out var ip) ? ip : IPAddress.Loopback, port, listen => listen.Protocols = HttpProtocols.Http2);
        });
    }

    public static void MapGrpc(this IEndpointRouteBuilder app) => app.MapGrpcService<MeshLlm>();
}
