namespace Aspire.Hosting.MeshModels;

/// <summary>A model of a mesh. It is <c>Running</c> while it can answer. After <c>FailedToStart</c>, its log has the cause.</summary>
/// <remarks>It is no <see cref="IResourceWithParent"/>: Aspire would copy a container's state to it, and release its waiters too early.</remarks>
public sealed class MeshModelResource(string name, string model, MeshRouter router) : Resource(name), IResourceWithConnectionString
{
    /// <summary>What a request gives as <c>model</c>.</summary>
    public string Model => model;

    public MeshRouter Router => router;

    /// <summary><c>Endpoint=http://HOST:PORT/v1;Key=KEY;Model=MODEL</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"{router.ConnectionString};Model={model}");

    /// <summary>A file that must exist. The mesh itself could only say that it lacks the model.</summary>
    internal string? FilePath { get; init; }

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        [.. router.ConnectionProperties, new("ModelName", ReferenceExpression.Create($"{model}"))];
}
