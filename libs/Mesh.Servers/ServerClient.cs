using Mesh.Contracts.Servers;

namespace Mesh.Servers;

/// <summary>A server at an address. It finds out which program that is, and speaks its API.</summary>
public sealed class ServerClient : IServer, IDisposable
{
    /// <param name="url">Ends with a slash, and is the part before <c>v1/</c>.</param>
    /// <param name="key">Gives the API key, or null for none. It is asked for each request, and may throw a <see cref="ServerException"/>.</param>
    /// <param name="mesh">Gives the value of the header <c>x-mesh-via</c>.</param>
    public ServerClient(Uri url, Func<string?> key, Func<string> mesh, TimeProvider time) => throw new NotImplementedException();

    /// <exception cref="ServerException">It does not answer with a list.</exception>
    public Task<ServerListing> ListAsync(CancellationToken cancellationToken) => throw new NotImplementedException();

    public IAsyncEnumerable<ServerEvent> AnswerAsync(ServerRequest request, CancellationToken cancellationToken) => throw new NotImplementedException();

    public Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken) => throw new NotImplementedException();

    public Task UnloadAsync(string model, CancellationToken cancellationToken) => throw new NotImplementedException();

    public void Dispose() => throw new NotImplementedException();
}
