using Mesh.Hosting.Starting;
using Mesh.Platform.Network;

namespace AppHost.Starting;

internal static class Ports
{
    /// <summary>Aspire would start a service whose port is taken all the same, and it would crash for ever.</summary>
    /// <exception cref="StartException">Something else listens on a port that was chosen for the mesh.</exception>
    public static void MustBeFree(IDistributedApplicationBuilder builder)
    {
        foreach (var resource in builder.Resources)
            foreach (var endpoint in resource.Annotations.OfType<EndpointAnnotation>())
                if (endpoint.Port is { } port)
                    MeshStart.CheckPort(port, $"'{resource.Name}' (endpoint '{endpoint.Name}')");
        // Aspire's test builder starts no dashboard, but gives it the port 8080, on which a mesh may be running.
        if (builder.Services.Any(service => service.ImplementationInstance is DistributedApplicationOptions { DisableDashboard: true }))
            return;
        foreach (var (variable, port) in MeshPorts.OfDashboard(name => builder.Configuration[name]))
            MeshStart.CheckPort(port, $"the dashboard ({variable})");
    }
}
