using Mesh.Features.Requests.Running;
using Mesh.Features.Status;

namespace Router.Api.Admin;

/// <summary>What the lists of experts and machines, and <c>/health</c>, are made with.</summary>
internal static class AdminServices
{
    public static void AddAdmin(this IServiceCollection services)
    {
        services.AddSingleton<ExpertViews>().AddSingleton<MachineViews>().AddSingleton<PhaseHealth>();
        services.AddSingleton<RecentWork>().AddHostedService(provider => provider.GetRequiredService<RecentWork>());
        services.AddSingleton<LiveRequests>().AddSingleton<MapViews>();
        services.AddSingleton<LayoutViews>().AddSingleton<WhyEndpoint>();
        services.AddHealthChecks().AddCheck<PhaseHealth>("phase");
    }
}
