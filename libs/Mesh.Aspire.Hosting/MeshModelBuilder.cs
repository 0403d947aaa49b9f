using Aspire.Hosting.MeshModels;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Aspire.Hosting;

/// <summary>Shows the models of any mesh in the dashboard, however its router is run.</summary>
public static class MeshModelBuilder
{
    /// <summary>Adds a resource below the router's. It follows the model's state, and has the command Pull.</summary>
    /// <param name="model">A name that the mesh knows or can pull, such as <c>qwen3.5:4b</c> or <c>hf:OWNER/REPO:Q8_0</c>.</param>
    /// <param name="name">Of the resource. Null: made of the router's name and the model's.</param>
    /// <param name="pulls">Whether a model that the mesh lacks is pulled whenever the router starts. That needs an admin's key, or no keys.</param>
    /// <exception cref="ArgumentException">A name is malformed.</exception>
    public static IResourceBuilder<MeshModelResource> AddMeshModel(
        this IDistributedApplicationBuilder builder, MeshRouter router, string model, [ResourceName] string? name = null, bool pulls = false)
    {
        ArgumentNullException.ThrowIfNull(router);
        ModelNames.Check(model);
        return builder.Add(new(name ?? ModelNames.ResourceNameOf(router.Endpoint.Resource.Name, model, builder.Resources), model, router), pulls);
    }

    internal static IResourceBuilder<MeshModelResource> Add(this IDistributedApplicationBuilder builder, MeshModelResource model, bool pulls)
    {
        builder.Services.TryAddSingleton(TimeProvider.System);
        var follower = new ModelFollower(model, pulls);
        return builder.AddResource(model)
            .WithParentRelationship(model.Router.Endpoint.Resource)
            .WithIconName("BrainCircuit")
            .WithInitialState(new()
            {
                ResourceType = "Model",
                State = new(ModelState.Waiting.Text, ModelState.Waiting.Style),
                Properties = [new(CustomResourceKnownProperties.Source, model.FilePath ?? model.Model)],
            })
            .OnInitializeResource((_, start, cancellationToken) => follower.RunAsync(start, cancellationToken))
            .WithCommand("pull", "Pull", follower.PullAsync, new CommandOptions
            {
                Description = "Downloads the model, or a newer version of it.",
                IconName = "ArrowDownload",
                UpdateState = context => context.ResourceSnapshot.State?.Style == KnownResourceStateStyles.Info
                    ? ResourceCommandState.Disabled
                    : ResourceCommandState.Enabled,
            });
    }
}
