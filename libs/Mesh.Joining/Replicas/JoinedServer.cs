using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Platform.Catalog;
using Mesh.Runner.Steps;
using Mesh.Servers;

namespace Mesh.Joining.Replicas;

/// <summary>A server of this machine, as far as its owner shares it: the mesh can ask only for the models in <see cref="Listing"/>.</summary>
internal sealed class JoinedServer : IServer, IAsyncDisposable
{
    private readonly ServerWatch _watch;
    private readonly ConcurrentDictionary<string, bool> _used = [];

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

    public StepTally? Tally { get; init; }

    public async IAsyncEnumerable<ServerEvent> AnswerAsync(ServerRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var piece in Use(request.Model).AnswerAsync(request, cancellationToken))
        {
            Tally?.Add(0, piece.Kind == ServerEventKind.End ? 0 : 1);
            yield return piece;
        }
    }

    /// <summary>Unloads the models that the mesh has used since the last call. The server's other models are its owner's business.</summary>
    public Task UnloadUsedAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_used.Keys.Where(model => _used.TryRemove(model, out _)).Select(async model => await UnloadAsync(model, cancellationToken)));

    public Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken) =>
        For(request.Model).CountAsync(request, cancellationToken);

    public Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken) => Use(request.Model).EmbedAsync(request, cancellationToken);

    public Task UnloadAsync(string model, CancellationToken cancellationToken) => For(model).UnloadAsync(model, cancellationToken);

    public ValueTask DisposeAsync() => _watch.DisposeAsync();

    private ServerListing Shared(ServerListing all) => Address.Model is not { } only ? all
        : ServerNames.Find(all, only) is { } model ? all with { Models = [model] }
        : all with { Models = [], Fault = all.Fault ?? $"It has no model '{only}'." };

    private IServer Use(string model)
    {
        var server = For(model);
        _used[model] = true;
        Tally?.Add(1, 0);
        return server;
    }

    private IServer For(string model) =>
        Listing?.Models.Any(one => one.Name == model) == true ? _watch.Server : throw new ServerException("Its machine does not share that model.");
}
