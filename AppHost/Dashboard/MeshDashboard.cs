using Aspire.Hosting.MeshModels;
using Mesh.Hosting.Starting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AppHost.Dashboard;

/// <summary>What Aspire's dashboard shows of the mesh itself: its models, links, and commands.</summary>
internal static class MeshDashboard
{
    public static void ShowInDashboard(this IResourceBuilder<ProjectResource> router, MeshSettings mesh)
    {
        var builder = router.ApplicationBuilder;
        if (builder.ExecutionContext.IsPublishMode)
            return;
        builder.Services.AddSingleton(new MeshRouter(router.GetEndpoint("http")))
            .AddSingleton(services => ActivatorUtilities.CreateInstance<RouterAccess>(services, mesh))
            .AddSingleton<RouterRow>().AddSingleton<ModelRows>().AddSingleton<HaltSwitch>().AddHostedService<MeshWatch>()
            .AddLogging(logging => logging
                // The router itself tells the terminal why a model failed.
                .AddFilter(typeof(MeshModelResource).FullName, LogLevel.None)
                // The dashboard logs a stack trace when a browser leaves while a command asks for its input.
                .AddFilter("Aspire.Hosting.Dashboard.ThirdParty.Microsoft.AspNetCore.Components.Server.Circuits", LogLevel.None));
        // Not the link of `mesh open`: that holds a secret.
#pragma warning disable CS0618 // DisplayOrder has no successor yet. Without it, the link hides behind the plain addresses.
        router.WithUrlForEndpoint("http", _ => new() { Url = "/#chat", DisplayText = "Console", DisplayOrder = 1 }).WithPull();
#pragma warning restore CS0618
        if (mesh.IsGoverned)
            router.WithHaltAndResume();
    }
}
