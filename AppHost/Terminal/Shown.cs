namespace AppHost.Terminal;

internal static class Shown
{
    public const string Dashboard = "aspire-dashboard";

    /// <summary>Null while it has no process.</summary>
    public static int? ProcessId(this CustomResourceSnapshot resource) => resource.Properties.FirstOrDefault(p => p.Name == "executable.pid")?.Value is int pid and > 0 ? pid : null;

    /// <summary>What runs from the start and is the mesh's own: not the dashboard, nor what Aspire starts on demand.</summary>
    public static IResource[] Processes(this DistributedApplicationModel model) =>
        [.. model.Resources.Where(r => r is ProjectResource or ExecutableResource && r.Name != Dashboard && !r.Annotations.OfType<ExplicitStartupAnnotation>().Any())];
}
