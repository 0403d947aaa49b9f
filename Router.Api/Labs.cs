using Mesh.Ensemble.Gating;
using Mesh.Experiments.Priors;
using Mesh.Swarm.Dapr.Routing;
using Microsoft.Extensions.Options;
using Router.Api.Features.Learning.Settings;
using Router.Api.Http.OpenApi;

namespace Router.Api;

/// <summary>What is off by default. No other file of the router names a type of <c>labs/</c>.</summary>
internal static class Labs
{
    public static void AddLabs(this IServiceCollection services)
    {
        services.AddSingleton<SelectionPriorSource>(SelectionPriors.Of);
        services.AddSwarm(provider =>
        {
            var learning = provider.GetRequiredService<IOptions<LearningOptions>>().Value;
            return new(learning.Member, learning.AdviceTimeout);
        });
    }

    public static void MapLabs(this IEndpointRouteBuilder app) =>
        app.MapSwarm().Describe<SwarmStatus>("Learning", "Shows the swarm's learners, their divisions and deaths, and the number of memories.");
}
