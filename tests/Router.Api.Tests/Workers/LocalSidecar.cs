using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Store.Settings;
using Mesh.Workers;
using Mesh.Workers.Actors;
using Mesh.Workers.Gateways;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Workers;

/// <summary>Stands in for Dapr between a router and workers in this process: it finds the actor's worker, and calls the method by its name.</summary>
internal class LocalSidecar(WorkerHost shared, params WorkerHost[] others) : IActorCalls
{
    private volatile WorkerHost[] _workers = [shared, .. others];
    private int _descriptions;

    /// <summary>The worker on which Dapr places the actors of the shared type.</summary>
    public WorkerHost Shared
    {
        get => _workers[0];
        set => _workers = [.. _workers.Prepend(value).Distinct()];
    }

    /// <summary>No status is taken for a pushed one, so the actors are polled.</summary>
    public bool ArePolled { get; set; }

    /// <summary>The number that the workers name.</summary>
    public int Protocol { get; set; } = MeshProtocol.Number;

    /// <summary>How often an actor was asked how it is.</summary>
    public int Descriptions => Volatile.Read(ref _descriptions);

    /// <summary>For replicas that no table knows. They are on the shared type.</summary>
    public static ActorWorkers ActorsOver(IActorCalls sidecar) => new(
        sidecar, new(new LiveGateways(sidecar, Options.Create(new RegistryOptions()), TimeProvider.System), sidecar),
        id => new(new() { Id = id.Name, ModelPath = "" }), "test", TimeProvider.System);

    public void Add(WorkerHost worker) => _workers = [.. _workers, worker];

    public async Task<T> AskAsync<T>(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken)
    {
        try
        {
            return (T)(await CallAsync(type, id, method, argument).WaitAsync(cancellationToken))!;
        }
        catch (Exception fault) when (fault is not ExpertUnreachableException && !cancellationToken.IsCancellationRequested)
        {
            throw new ExpertUnreachableException(id.Name, fault.Message, fault);
        }
    }

    public Task TellAsync(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken) =>
        AskAsync<object?>(type, id, method, argument, cancellationToken);

    protected virtual async Task<object?> CallAsync(string type, ReplicaId id, string method, object? argument)
    {
        var worker = Array.Find(_workers, worker => type.EndsWith(worker.Key, StringComparison.Ordinal)) ?? Shared;
        if (type == GatewayActorContract.ActorType)
            return Array.Empty<string>();
        if (type == WorkerActorContract.ActorType)
            return await Task.WhenAll(_workers.Where(listed => listed.Lost is null).Select(listed => listed.ProfileAsync()));
        if (argument is NewsQuery query)
            return await worker.FollowAsync(query);
        if (method == ExpertActorContract.Describe)
            Interlocked.Increment(ref _descriptions);
        var result = method == WorkerActorContract.Profile ? await worker.ProfileAsync() : await worker.CallAsync(type, id, method, argument);
        return result is ExpertStatus status ? status with { Revision = ArePolled ? 0 : status.Revision, Protocol = Protocol } : result;
    }
}
