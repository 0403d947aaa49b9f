using Aspire.Hosting.MeshModels;

namespace Aspire.Hosting.MeshServe;

/// <summary>Publishes the mesh as the image <c>mesh-tool</c>, with a volume and a secret API key.</summary>
internal static class PublishedMesh
{
    /// <summary>The home of the image's user. Only there does a new volume belong to that user.</summary>
    private const string Home = "/home/app";

    private const int Port = 8080, KeyLength = 43;

    public static void Publish(IDistributedApplicationBuilder builder, MeshResource mesh)
    {
        var key = builder.AddParameter($"{mesh.Name}-key", new GenerateParameterDefault { MinLength = KeyLength, Special = false }, secret: true);
        var container = builder.AddResource<ContainerResource>(new MeshContainer(mesh));
        (mesh.Container, mesh.Router) = (container, new(new(container.Resource, MeshResource.EndpointName), key.Resource));
        container.WithImage("mesh-tool", MeshCommand.Version)
            .WithArgs("serve", "--host", "0.0.0.0")
            .WithHttpEndpoint(targetPort: Port, name: MeshResource.EndpointName, env: "Mesh__Port")
            .WithVolume(VolumeNameGenerator.Generate(container, "data"), Home)
            .WithEnvironment("Mesh__Data", $"{Home}/data")
            .WithEnvironment("HF_HOME", $"{Home}/huggingface")
            // With this file, loopback needs the key too. A platform's proxy may call from there.
            .WithEnvironment("Mesh__ApiKeysFile", $"{Home}/data/api-keys")
            .WithEnvironment("Mesh__HostApiKey", key)
            // The connection strings have these names.
            .WithEnvironment("Mesh__KeepModelNames", "true")
            .WithEnvironment(context => context.EnvironmentVariables["Mesh__Models"] = ModelsOf(mesh));
    }

    /// <summary>The image has no file of the developer's, so it is mounted.</summary>
    public static void AddFile(IResourceBuilder<ContainerResource> container, string path)
    {
        if (!container.Resource.Annotations.OfType<ContainerMountAnnotation>().Any(mount => mount.Source == path))
            container.WithBindMount(path, MountOf(path), isReadOnly: true);
    }

    private static string ModelsOf(MeshResource mesh) => mesh.Models.Count > 0
        ? string.Join(';', mesh.Models.Select(EntryOf).Distinct())
        : throw new DistributedApplicationException($"The mesh '{mesh.Name}' has no model to publish, and its image has none. Call AddModel.");

    private static string EntryOf(MeshModelResource model) => model.FilePath is { } path ? MountOf(path) : model.Model;

    private static string MountOf(string path) => $"/models/{Path.GetFileName(path)}";

    /// <summary>Publishers tell a container by its type. It shares the annotations, so that settings on the mesh's builder apply.</summary>
    private sealed class MeshContainer(MeshResource mesh) : ContainerResource(mesh.Name), IResourceWithConnectionString
    {
        public override ResourceAnnotationCollection Annotations => mesh.Annotations;

        public ReferenceExpression ConnectionStringExpression => mesh.ConnectionStringExpression;
    }
}
