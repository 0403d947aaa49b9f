using System.Net;
using Mesh.Accounts.Keys;
using Mesh.Contracts.Settings;
using Mesh.Platform.Network;
using Mesh.Store.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;
using Router.Api.Http;
using Router.Api.Http.Security;
using Router.Api.Protocols.Grpc;
using ServiceDefaults;

namespace Router.Api;

/// <summary>Where the router listens, and what it reads before it has looked at a request.</summary>
internal static class Listening
{
    private const int DefaultPort = 8080;
    private const int ResponseBuffer = 16 << 10;

    public static void AddListening(this WebApplicationBuilder builder)
    {
        var configuration = builder.Configuration;
        if (configuration["urls"] is null && configuration["http_ports"] is null && configuration["https_ports"] is null && !configuration.GetSection("Kestrel:Endpoints").Exists())
            builder.WebHost.UseUrls($"http://127.0.0.1:{configuration.GetValue("Mesh:Port", DefaultPort)}");
        // Before the first address is opened: they hold for what comes after them.
        builder.Services.AddSingleton<IConfigureOptions<KestrelServerOptions>, ConfigureLimits>();
        GrpcListener.Open(builder, ListenHttp);
    }

    private static void ListenHttp(KestrelServerOptions kestrel, string urls)
    {
        var network = kestrel.ApplicationServices.GetService<NetworkEndpoint>();
        if (network is not { IsWildcard: true })
            kestrel.ListenHttp1(urls);
        if (network is not null)
            ActivatorUtilities.CreateInstance<NetworkListener>(kestrel.ApplicationServices).Open(kestrel);
    }

    private sealed class ConfigureLimits(IOptions<RouterOptions> options, ApiKeys keys, NetworkEndpoint? network = null)
        : IConfigureOptions<KestrelServerOptions>
    {
        public void Configure(KestrelServerOptions kestrel)
        {
            kestrel.AddServerHeader = false;
            RequestLimits.Apply(kestrel.Limits, options.Value);
            kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(15);
            // What the server holds back is small, so that a reader's progress shows; how long it may make none is one setting for every response. Kestrel's own
            // default would close a stream whose reader pauses for 5 s.
            kestrel.Limits.MaxResponseBufferSize = ResponseBuffer;
            kestrel.Limits.MinResponseDataRate = new(RequestLimits.MinBytesPerSecond, options.Value.ReaderTimeout);
            kestrel.Limits.MaxConcurrentConnections = 4096;
            kestrel.ConfigureEndpointDefaults(RefuseOpenDoor);
        }

        private void RefuseOpenDoor(ListenOptions listen)
        {
            // Its listener asks for keys itself.
            if (listen.IPEndPoint is { } own && own.Port == network?.Port && network.Addresses.Contains(own.Address))
                return;
            if (!keys.Required && listen.IPEndPoint is { } end && !IPAddress.IsLoopback(end.Address))
                throw new SettingException(
                    $"Cannot listen on {end} without API keys, because other machines can reach it. Set Mesh__ApiKeysFile to a key file, or listen on 127.0.0.1.");
        }
    }
}
