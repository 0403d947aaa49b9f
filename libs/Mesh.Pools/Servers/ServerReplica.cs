using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Servers;

/// <summary>The table's connection to one model of a server. It takes whole requests through <see cref="ServerChoice"/>, and no steps. Safe for concurrent use.</summary>
public sealed class ServerReplica(ExpertId replica, IServer server, ServerModel model, TimeProvider time) : IExpertConnection
{
    private readonly TaskCompletionSource<string> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _lost = new();
    private TaskCompletionSource _used = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ExpertId Expert => replica;

    /// <summary>As its server listed it last.</summary>
    public ServerModel Model { get; set; } = model;

    public ExpertLoad Load { get; } = new();

    public ServerPace Pace { get; } = new(time);

    public Task<string> Closed => _closed.Task;

    public Task Used => Volatile.Read(ref _used).Task;

    public bool OutlivesSidecar => true;

    internal IServer Server => server;

    /// <summary>The table has given it up. Requests that are under way may still end well.</summary>
    internal CancellationToken Lost => _lost.Token;

    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) =>
        throw new ExpertUnreachableException(replica, "It runs on another server, which takes only whole requests.");

    public void Release(SessionId session)
    {
    }

    /// <summary>A server tells more of a model once it has loaded it. Only what a pool reads from the peer's card needs a new peer.</summary>
    public bool Serves(ModelCard? before, ModelCard? now) => (now?.Projector, now?.EmbeddingsOnly) == (before?.Projector, before?.EmbeddingsOnly);

    public Task FinishAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The source has no timer, and late requests still read its token, so it is left to the garbage collector.</summary>
    public async ValueTask DisposeAsync()
    {
        _closed.TrySetResult("It was closed.");
        await _lost.CancelAsync();
    }

    internal Task UnloadAsync(CancellationToken cancellationToken) => server.UnloadAsync(Model.Name, cancellationToken);

    internal void OnUsed() => Interlocked.Exchange(ref _used, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
