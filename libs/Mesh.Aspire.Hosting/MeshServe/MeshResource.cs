using Aspire.Hosting.MeshModels;

namespace Aspire.Hosting.MeshServe;

/// <summary>A mesh that <c>mesh serve</c> runs. When publishing, a container of the same name takes its place.</summary>
public sealed class MeshResource : ExecutableResource, IResourceWithConnectionString
{
    internal const string EndpointName = "http";

    internal MeshResource(string name, string command, string workingDirectory) : base(name, command, workingDirectory) =>
        Router = new(new(this, EndpointName));

    public MeshRouter Router { get; internal set; }

    /// <summary><c>Endpoint=http://HOST:PORT/v1;Key=KEY</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => Router.ConnectionString;

    internal List<MeshModelResource> Models { get; } = [];

    /// <summary>Null unless the AppHost publishes.</summary>
    internal IResourceBuilder<ContainerResource>? Container { get; set; }

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() => Router.ConnectionProperties;
}
