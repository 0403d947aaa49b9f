using Mesh.Governance.Http.Hosting;

namespace Router.Api.Fleets;

/// <summary>What a platform needs to scale and update a mesh.</summary>
internal static class FleetServices
{
    public static void AddFleets(this IHostApplicationBuilder builder)
    {
        builder.Services.AddSingleton<MeshDemand>().AddHostedService(provider => provider.GetRequiredService<MeshDemand>());
        if (!FleetOptions.IsReplica(builder.Configuration))
            return;
        builder.Services.AddSingleton<RouterDrain>().AddSingleton<IHostLifetime>(provider => provider.GetRequiredService<RouterDrain>());
        builder.Services.AddHealthChecks().AddCheck<RouterDrain>("requests");
    }

    public static void UseDraining(this WebApplication app)
    {
        if (app.Services.GetService<RouterDrain>() is { } drain)
            app.Use(drain.InvokeAsync);
    }
}
