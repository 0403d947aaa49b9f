namespace Mesh.Contracts.Servers;

/// <summary>Another program that answers whole requests, such as Ollama. Safe for concurrent use.</summary>
/// <remarks>
/// Every call is bounded in time and size, and cancelling it ends the request at the server. A call throws <see cref="ServerException"/> if the server has failed,
/// and an <c>ApiException</c> if it cannot obey the request. In both cases another server may do better. No message holds a key or an address.
/// </remarks>
public interface IServer
{
    /// <summary>The last event, and no other, is an <see cref="ServerEventKind.End"/>.</summary>
    IAsyncEnumerable<ServerEvent> AnswerAsync(ServerRequest request, CancellationToken cancellationToken);

    /// <summary>The tokens of a conversation's prompt. The model does not read it.</summary>
    /// <returns>Null: the server does not count, or not this conversation.</returns>
    Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken);

    Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken);

    /// <summary>Has the server free the model's memory.</summary>
    Task UnloadAsync(string model, CancellationToken cancellationToken);
}

/// <summary>A server is unreachable, too slow, or has sent something invalid. The message is a sentence about "it".</summary>
public sealed class ServerException(string message) : Exception(message)
{
    /// <summary>It will fail again until a person changes something: the key is missing or wrong, or the server is this mesh.</summary>
    public bool IsRefusal { get; init; }
}

/// <summary>Texts to embed or to rank.</summary>
/// <param name="Model">A <see cref="ServerModel.Name"/>.</param>
public sealed record ServerTexts(string Model, IReadOnlyList<string> Texts)
{
    /// <summary>If set, the texts are ranked: each vector is one number, the text's relevance to this query as the server gives it.</summary>
    public string? Query { get; init; }

    /// <summary>A text that is too long may be cut. Otherwise it is refused.</summary>
    public bool Truncates { get; init; }

    /// <summary>The request came by Ollama's <c>/api/embeddings</c>, where Ollama does not normalise. All other vectors have length 1.</summary>
    public bool IsRaw { get; init; }

    /// <inheritdoc cref="ServerRequest.KeepAlive"/>
    public TimeSpan? KeepAlive { get; init; }
}

/// <param name="Vectors">One for each text, in order. They have the same length, and only finite numbers.</param>
/// <param name="Tokens">Of all texts; 0 if the server does not tell.</param>
public sealed record ServerVectors(IReadOnlyList<float[]> Vectors, int Tokens)
{
    /// <summary>How many of the texts were cut.</summary>
    public int Truncated { get; init; }
}
