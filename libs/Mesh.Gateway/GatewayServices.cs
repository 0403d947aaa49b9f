using Mesh.Governance.Http.Certificates;
using Mesh.Tunnels;
using ServiceDefaults;

namespace Mesh.Gateway;

/// <summary>What a gateway is made of. Its host brings the node and the runner.</summary>
public static class GatewayServices
{
    public static void AddGateway(this WebApplicationBuilder builder)
    {
        var listener = new GatewayListener();
        listener.Configure(builder);
        builder.Services.AddOptions<GatewayOptions>().BindConfiguration(GatewayOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        builder.Services.AddSingleton(listener);
        builder.AddCertificate();
        builder.Services.AddHttpForwarder().AddSingleton<DoorRelay>();
        // YARP warns of every client that leaves.
        builder.Logging.AddFilter("Yarp", LogLevel.Error);
        builder.Services.AddSingleton<ActForwarder>().AddSingleton<RouterCalls>().AddSingleton<SplitForecast>().AddSingleton<ExpertOffers>();
        builder.Services.AddSingleton<DeletionRelay>();
        builder.Services.AddSingleton<MachineDownloads>().AddSingleton<MachineTunnels>().AddSingleton<MachineRelay>().AddSingleton<ReplacedEndpoint>();
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<FleetRelay>(services, services.GetRequiredService<MachineTunnels>().Changes));
        if (GatewayListener.CanOpen(builder.Configuration))
            builder.Services.AddHostedService<GatewayReporter>().AddHostedService<LanFollower>().AddHostedService<FileRecovery>()
                .AddHostedService(services => services.GetRequiredService<MachineTunnels>())
                .AddHostedService(services => services.GetRequiredService<FleetRelay>());
    }

    /// <summary>The node's certificate, which it asks governance for.</summary>
    public static void AddCertificate(this WebApplicationBuilder builder) => builder.Services
        .AddSingleton(new AppAddresses(builder.Configuration)).AddSingleton<GovernanceCalls>().AddSingleton<NodeCertificate>()
        .AddSingleton<CertificateOffice>(services => (note, token) => services.GetRequiredService<GovernanceCalls>().PostAsync("certificates", note, token));
}
