namespace Aspire.Hosting.MeshModels;

/// <summary>How a mesh is reached.</summary>
/// <param name="Endpoint">The router's HTTP endpoint, on any resource.</param>
/// <param name="ApiKey">Null: the router asks for none.</param>
public sealed record MeshRouter(EndpointReference Endpoint, ParameterResource? ApiKey = null)
{
    /// <summary>OpenAI's clients refuse to start without a key. It counts as none.</summary>
    private const string NoKey = "unused";

    /// <summary>Where a mesh on this computer puts AppHost's own credential when it starts.</summary>
    internal string? TokenFile { get; set; }

    /// <summary><c>Endpoint=http://HOST:PORT/v1;Key=KEY</c>, as Aspire's OpenAI client reads it.</summary>
    public ReferenceExpression ConnectionString => ReferenceExpression.Create($"Endpoint={Api};Key={Key}");

    /// <summary><c>Endpoint</c>, <c>Uri</c> and <c>Key</c>, for apps that read no connection string.</summary>
    public IEnumerable<KeyValuePair<string, ReferenceExpression>> ConnectionProperties => [new("Endpoint", Api), new("Uri", Api), new("Key", Key)];

    private ReferenceExpression Api => ReferenceExpression.Create($"{Endpoint}/v1");

    private ReferenceExpression Key => ApiKey is null ? ReferenceExpression.Create($"{NoKey}") : ReferenceExpression.Create($"{ApiKey}");
}
