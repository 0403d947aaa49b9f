using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Platform.Catalog;
using Mesh.Servers;

namespace Mesh.Joining.Replicas;

/// <summary>A server of this machine, as far as its owner shares it: the mesh can ask only for the models in <see cref="Listing"/>.</summary>
internal sealed class JoinedServer : IServer, IAsyncDisposable
{
    private readonly ServerWatch _watch;

    /// <param name="onChanged">Is called after each change of the server's list.</param>
    public JoinedServer(ExpertSpec spec, Func<string> mesh, Action<JoinedServer> onChanged, TimeProvider time)
    {
        (Spec, Address) = (spec, ServerAddress.Parse(spec.ModelPath));
        _watch = new(Address, mesh, () => Task.CompletedTask, all =>
        {
            Listing = Shared(all);
            onChanged(this);
        }, time);
    }

    public ExpertSpec Spec { get; }

    public ServerAddress Address { get; }

    /// <inheritdoc cref="ServerWatch.Listing"/>
    public ServerListing? Listing { get; private set; }

    public IAsyncEnumerable<ServerEvent> AnswerAsync(ServerRequest request, CancellationToken cancellationToken) => For(request.Model).AnswerAsync(request, cancellationToken);

    public Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken) =>
        For(request.Model).CountAsync(request, cancellationToken);

    public Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken) => For(request.Model).EmbedAsync(request, cancellationToken);

    public Task UnloadAsync(string model, CancellationToken cancellationToken) => For(model).UnloadAsync(model, cancellationToken);

    public ValueTask DisposeAsync() => _watch.DisposeAsync();

    private ServerListing Shared(ServerListing all) => Address.Model is not { } only ? all
        : ServerNames.Find(all, only) is { } model ? all with { Models = [model] }
        : all with { Models = [], Fault = all.Fault ?? $"It has no model '{only}'." };

    private IServer For(string model) =>
        Listing?.Models.Any(one => one.Name == model) == true ? _watch.Server : throw new ServerException("Its machine does not share that model.");
}
