using Mesh.Hosting.Starting;
using Mesh.Platform.Paths;

namespace AppHost.Starting;

internal static class Services
{
    /// <summary>How often telemetry goes to the dashboard. Aspire's own interval of a second takes a tenth of a core from an idle mesh.</summary>
    private static readonly (string Name, string Milliseconds)[] Exports =
        [("OTEL_METRIC_EXPORT_INTERVAL", "60000"), ("OTEL_BSP_SCHEDULE_DELAY", "5000"), ("OTEL_BLRP_SCHEDULE_DELAY", "5000")];

    /// <summary>Services have no launch profile, and the installed package no project to look for one.</summary>
    public static void WithoutProfile(ProjectResourceOptions options) => options.ExcludeLaunchProfile = options.ExcludeKestrelEndpoints = true;

    /// <summary>
    /// From the build output, not by Aspire's <c>dotnet run</c> around it: the process that Aspire shows is the service, takes its signals, and starts without MSBuild.
    /// In the installed package the service lies beside AppHost.
    /// </summary>
    public static IResourceBuilder<ProjectResource> RunFromBuild(this IResourceBuilder<ProjectResource> builder)
    {
#pragma warning disable ASPIRECERTIFICATES001 // Nothing here speaks TLS; without this Aspire asks for a development certificate.
        builder.WithoutHttpsCertificate();
#pragma warning restore ASPIRECERTIFICATES001
        if (builder.ApplicationBuilder.ExecutionContext.IsPublishMode)
            return builder;
        var project = builder.Resource.GetProjectMetadata().ProjectPath;
        var program = Path.GetFileNameWithoutExtension(project) + ".dll";
        if (Installation.Folder is { } installed)
            return builder.RunProgram(Path.Combine(installed, program), installed);
        var own = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var folder = Path.GetDirectoryName(project)!;
        var output = Path.Combine(folder, "bin", own.Parent?.Name ?? "Debug", own.Name, program);
        if (!File.Exists(output))
            throw new DistributedApplicationException($"'{output}' does not exist: build AppHost, which builds its services.");
        return builder.RunProgram(output, folder);
    }

    private static IResourceBuilder<ProjectResource> RunProgram(this IResourceBuilder<ProjectResource> builder, string program, string folder) =>
        builder.WithAnnotation(new ExecutableAnnotation { Command = "dotnet", WorkingDirectory = folder }).WithArgs(program);

    /// <param name="worker">Of a worker, from 0.</param>
    public static IResourceBuilder<ProjectResource> WithSettings(this IResourceBuilder<ProjectResource> builder, MeshSettings mesh, int? worker = null) =>
        builder.WithEnvironment(context =>
        {
            foreach (var (name, value) in mesh.VariablesOf(context.Resource.Name, worker))
                context.EnvironmentVariables[name] = value;
            foreach (var (name, milliseconds) in Exports)
                context.EnvironmentVariables[name] = Environment.GetEnvironmentVariable(name) ?? milliseconds;
        });

    /// <summary>An endpoint on 127.0.0.1 without Aspire's proxy, so the port that is shown is the process's own: a free one unless one is given.</summary>
    public static IResourceBuilder<ProjectResource> WithDirectEndpoint(this IResourceBuilder<ProjectResource> builder, string name, int? port = null, string? env = null) =>
        builder.WithHttpEndpoint(port, port, name, env, isProxied: false).WithEndpoint(name, endpoint => endpoint.TargetHost = "127.0.0.1", createIfNotExists: false);

    /// <summary>Where each node of the governed mesh is reached, as one setting.</summary>
    public static void WithNodeUrls(this IResourceBuilder<ProjectResource> builder, IReadOnlyList<IResourceBuilder<ProjectResource>> nodes)
    {
        var urls = new ReferenceExpressionBuilder();
        foreach (var node in nodes)
        {
            urls.AppendLiteral($"{node.Resource.Name}=");
            urls.AppendFormatted(node.GetEndpoint("http"));
            urls.AppendLiteral(";");
        }
        builder.WithEnvironment("Mesh__Governance__NodeUrls", urls.Build());
    }
}
