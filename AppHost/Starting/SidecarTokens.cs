using Mesh.Hosting.Starting;

namespace AppHost.Starting;

internal static class SidecarTokens
{
    private const string Dashboard = "aspire-dashboard";

    public static void Make(IDistributedApplicationBuilder builder)
    {
        var tokens = MeshStart.MakeTokens(builder.Configuration);
        // Once every resource is known. The dashboard speaks to no sidecar and no app.
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            foreach (var resource in start.Model.Resources.OfType<IResourceWithEnvironment>().Where(r => r.Name != Dashboard))
                foreach (var (name, token) in tokens)
                    builder.CreateResourceBuilder(resource).WithEnvironment(name, token);
            return Task.CompletedTask;
        });
    }
}
