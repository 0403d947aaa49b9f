using Mesh.Features.Learning.Settings;
using Mesh.Learning;
using Mesh.Learning.Swarms;
using Mesh.Platform.Labs;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Router.Api.Http.OpenApi;
using ServiceDefaults;

namespace Router.Api;

/// <summary>The swarm's lab is loaded when one of its methods of learning, its route or its settings are first used.</summary>
internal static class Labs
{
    public static void AddLabs(this IServiceCollection services)
    {
        services.TryAddSingleton<SidecarHttp>();
        services.AddSingleton(provider =>
        {
            var learning = provider.GetRequiredService<IOptions<LearningOptions>>().Value;
            return Lab.Swarm.Create<ISwarmLab>().Open(provider, learning.Member, learning.AdviceTimeout);
        });
        foreach (var method in (LearningMethod[])[LearningMethod.Memories, LearningMethod.Swarm, LearningMethod.SwarmMemories])
            services.AddKeyedSingleton(method, (provider, _) => provider.GetRequiredService<ISwarm>().LearnerOf(method));
    }

    public static void MapLabs(this IEndpointRouteBuilder app)
    {
        // Only the lab can check its settings, and a wrong one must end the start.
        if (app.ServiceProvider.GetRequiredService<IConfiguration>().GetSection(ISwarmLab.Section).Exists())
            app.ServiceProvider.GetRequiredService<ISwarm>();
        app.MapGet("/mesh/learning/swarm", async (ISwarm swarm, CancellationToken cancellationToken) =>
                TypedResults.Json(await swarm.ReadStatusAsync(cancellationToken), SwarmStatusJson.Default.SwarmStatus))
            .Describe<SwarmStatus>("Learning", "Shows the swarm's learners, their divisions and deaths, and the number of memories.");
    }
}
