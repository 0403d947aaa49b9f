using Mesh.Ensemble.Gating;
using Mesh.Experiments.Priors;

namespace Router.Api;

/// <summary>What is off by default. No other file of the router names a type of <c>labs/</c>.</summary>
internal static class Labs
{
    public static void AddLabs(this IServiceCollection services) => services.AddSingleton<SelectionPriorSource>(SelectionPriors.Of);
}
