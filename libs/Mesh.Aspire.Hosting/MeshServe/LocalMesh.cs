using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting.MeshServe;

/// <summary>Runs the mesh as a process, apart from any other mesh of this user. They share only the cache of downloads.</summary>
internal static class LocalMesh
{
    /// <summary>Containers call the host by the last three.</summary>
    private const string AllowedHosts = "localhost;127.0.0.1;aspire.dev.internal;host.docker.internal;host.containers.internal";

    /// <summary>Settings that the developer's shell may hold for another mesh. A child inherits them, but an empty one means none.</summary>
    private static readonly string[] Emptied =
    [
        "Models", "ModelRoots", "GateFile", "Tokenizer", "Sidecar", "Lan", "Gateway:Address", "Gateway:Host", "Host", "HostApiKey",
        "CertificateFile", "CertificateKeyFile", "ApiKeysFile", "Database", "Governance:Genesis", "Governance:MemberKeys",
        "Governance:Service:ApiKeyFile", "SelfPrompt:KeyFile", "SelfPrompt:ApiKeyFile", "Notify", "Oidc",
    ];

    /// <summary>Empty ones would be refused, or turn the cache off. So these get their usual places in the data folder.</summary>
    private static readonly (string Variable, string Folder)[] Folders =
        [("Mesh__Data", ""), ("Mesh__SelfPrompt__Tasks__CasesFolder", "self-prompt"), ("Mesh__Inference__PromptCacheFolder", "anchors")];

    public static IResourceBuilder<MeshResource> Run(IResourceBuilder<MeshResource> mesh, MeshCommand command)
    {
        var inherited = new ConfigurationBuilder().AddEnvironmentVariables().Build().GetSection("Mesh");
        foreach (var setting in Emptied.SelectMany(name => inherited.GetSection(name).AsEnumerable()).Where(setting => setting.Value is not null))
            mesh.WithEnvironment(setting.Key.Replace(":", "__", StringComparison.Ordinal), "");
        // This one may not be empty.
        if (inherited["GrpcPort"] is not null)
            mesh.WithEndpoint(name: "grpc", env: "Mesh__GrpcPort", isProxied: false);
        return mesh.WithArgs(command.Arguments)
            // A proxy would hold requests while the mesh is stopped.
            .WithHttpEndpoint(name: MeshResource.EndpointName, env: "Mesh__Port", isProxied: false)
            .WithEndpoint(MeshResource.EndpointName, endpoint => endpoint.TargetHost = "127.0.0.1", createIfNotExists: false)
            .WithUrlForEndpoint(MeshResource.EndpointName, url => url.DisplayText = "Console")
            .WithHttpHealthCheck("/health", endpointName: MeshResource.EndpointName)
            .WithEnvironment(context => Configure(mesh.Resource, context))
            .OnResourceReady((resource, ready, cancellationToken) =>
                DroppedModels.RemoveAsync(resource, FolderOf(resource, ready.Services), ready.Services, cancellationToken));
    }

    private static void Configure(MeshResource mesh, EnvironmentCallbackContext context)
    {
        var variables = context.EnvironmentVariables;
        foreach (var (variable, folder) in Folders)
            variables[variable] = Path.Combine(FolderOf(mesh, context.ExecutionContext.Services), "data", folder);
        mesh.Router.TokenFile = Path.Combine((string)variables["Mesh__Data"], "tokens", "mesh-apphost");
        variables["AllowedHosts"] = AllowedHosts;
        // The API may not name a file. Downloads are pulled instead, because one wrong entry here would end the whole mesh.
        if (mesh.Models.Select(model => model.FilePath).Where(File.Exists).Distinct().ToArray() is [_, ..] files)
            variables["Mesh__Models"] = string.Join(';', files);
    }

    /// <summary>In the AppHost's obj folder, so that its keys stay out of source control.</summary>
    private static string FolderOf(MeshResource mesh, IServiceProvider services) =>
        Path.Combine(services.GetRequiredService<IAspireStore>().BasePath, "mesh", mesh.Name);
}
