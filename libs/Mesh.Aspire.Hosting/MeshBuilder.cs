using Aspire.Hosting.MeshModels;
using Aspire.Hosting.MeshServe;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Aspire.Hosting;

/// <summary><c>builder.AddMesh("llm").AddModel("qwen3.5:4b")</c>.</summary>
public static class MeshBuilder
{
    /// <summary>
    /// Runs <c>mesh serve</c> on a free port, with a data folder of its own: the command on PATH, or else the .NET tool of this package's version.
    /// It is published as the image <c>mesh-tool</c>, with a volume and the secret parameter <c>NAME-key</c>.
    /// </summary>
    public static IResourceBuilder<MeshResource> AddMesh(this IDistributedApplicationBuilder builder, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddSingleton(TimeProvider.System);
        var command = MeshCommand.Find(builder.Configuration["PATH"]);
        var mesh = new MeshResource(name, command.Program, builder.AppHostDirectory);
        if (builder.ExecutionContext.IsRunMode)
            return LocalMesh.Run(builder.AddResource(mesh), command);
        PublishedMesh.Publish(builder, mesh);
        return builder.CreateResourceBuilder(mesh);
    }

    /// <summary>Adds a model, in a resource that is named after both: <c>llm-qwen3-5-4b</c> for <c>qwen3.5:4b</c> in <c>llm</c>.</summary>
    /// <inheritdoc cref="AddModel(IResourceBuilder{MeshResource}, string, string)"/>
    public static IResourceBuilder<MeshModelResource> AddModel(this IResourceBuilder<MeshResource> mesh, string model)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ArgumentException.ThrowIfNullOrWhiteSpace(model);
        return mesh.AddModel(ModelNames.ResourceNameOf(mesh.Resource.Name, model, mesh.ApplicationBuilder.Resources), model);
    }

    /// <summary>Adds a model, and downloads it if the cache lacks it. <c>WaitFor</c> waits until it can answer.</summary>
    /// <param name="name">Of the resource, and so of its connection string.</param>
    /// <param name="model">A short name, <c>hf:OWNER/REPO[:QUANT]</c>, or a GGUF file's path from the AppHost's folder.</param>
    /// <exception cref="ArgumentException">A name is malformed, or another file of this mesh has the same name.</exception>
    public static IResourceBuilder<MeshModelResource> AddModel(this IResourceBuilder<MeshResource> mesh, [ResourceName] string name, string model)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ModelNames.Check(model);
        if (model.Contains("://", StringComparison.Ordinal))
            throw new ArgumentException("Clients cannot ask for a model by its URL. Name it as hf:OWNER/REPO/FILE.gguf.", nameof(model));
        var path = IsFile(model) ? Path.GetFullPath(model, mesh.ApplicationBuilder.AppHostDirectory) : null;
        var asked = Path.GetFileName(path) ?? model;
        if (mesh.Resource.Models.Find(other => other.Model.Equals(asked, StringComparison.OrdinalIgnoreCase) && other.FilePath != path) is { } twin)
            throw new ArgumentException($"Clients could not tell '{path}' from '{twin.FilePath}'. Rename one of the files.", nameof(model));
        var resource = mesh.ApplicationBuilder.Add(new(name, asked, mesh.Resource.Router) { FilePath = path }, pulls: true);
        mesh.Resource.Models.Add(resource.Resource);
        if (path is not null && mesh.Resource.Container is { } container)
            PublishedMesh.AddFile(container, path);
        return resource;
    }

    /// <summary>Changes the container that is published, such as its registry. It does nothing in a run.</summary>
    public static IResourceBuilder<MeshResource> WithPublishedContainer(
        this IResourceBuilder<MeshResource> mesh, Action<IResourceBuilder<ContainerResource>> configure)
    {
        ArgumentNullException.ThrowIfNull(mesh);
        ArgumentNullException.ThrowIfNull(configure);
        if (mesh.Resource.Container is { } container)
            configure(container);
        return mesh;
    }

    private static bool IsFile(string model) => model.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase)
        && !Array.Exists(["hf:", "hf.co/", "huggingface.co/"], (string hub) => model.StartsWith(hub, StringComparison.OrdinalIgnoreCase));
}
