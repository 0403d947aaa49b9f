using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Pools.Replicas;
using Mesh.Workers.Actors;
using Mesh.Workers.Gateways;

namespace Mesh.Workers;

/// <summary>Workers and gateways through Dapr.</summary>
/// <param name="find">The replica's row of now; null: it is not in the table.</param>
/// <param name="router">The name that this router has in stream tickets.</param>
public sealed class ActorWorkers(
    IActorCalls actors, MachineRoutes routes, Func<ReplicaId, Replica?> find, string router, TimeProvider time) : IWorkers
{
    private static readonly ReplicaId ListId = new(ExpertId.Parse(WorkerActorContract.Id));

    /// <summary>An actor of its own, so that no question for a profile waits behind a deletion.</summary>
    private static readonly ReplicaId DeleterId = new(ExpertId.Parse("deletions"));

    private readonly ReplicaId _follower = new(ExpertId.Parse($"router-{Guid.NewGuid():N}"));

    public IRunner Of(ReplicaId replica) => ActorOf(replica);

    public IRunner Of(Replica row) => new ActorRunner(actors, routes, () => row, time);

    public ActorRunner ActorOf(ReplicaId replica) =>
        new(actors, routes, () => find(replica) ?? throw new ExpertUnreachableException(replica.Name, "It was removed."), time);

    /// <summary>The actor says where the replica lives, and signs the ticket.</summary>
    public Task<StreamAdmission> AdmitAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        ActorOf(replica).AskAsync<StreamAdmission>(ExpertActorContract.Admit, router, cancellationToken);

    public Task<WorkerProfile[]> ListAsync(CancellationToken cancellationToken) =>
        actors.AskAsync<WorkerProfile[]>(WorkerActorContract.ActorType, ListId, WorkerActorContract.List, null, cancellationToken);

    public Task<WorkerProfile> ProfileAsync(string worker, CancellationToken cancellationToken) => actors.AskAsync<WorkerProfile>(
        WorkerActorContract.ActorTypeOn(worker), ListId, WorkerActorContract.Profile, null, cancellationToken);

    public Task<RunnerNews> FollowAsync(string worker, NewsQuery query, CancellationToken cancellationToken) => actors.AskAsync<RunnerNews>(
        WorkerActorContract.ActorTypeOn(worker), _follower, WorkerActorContract.Follow, query, cancellationToken);

    public Task<int> DeletePromptsAsync(string worker, PromptDeletions deletions, CancellationToken cancellationToken) => actors.AskAsync<int>(
        WorkerActorContract.ActorTypeOn(worker), DeleterId, WorkerActorContract.DeletePrompts, deletions, cancellationToken);

    public Task<string[]> ListGatewaysAsync(CancellationToken cancellationToken) => actors.AskAsync<string[]>(
        GatewayActorContract.ActorType, new(ExpertId.Parse(GatewayActorContract.Id)), GatewayActorContract.List, null, cancellationToken);

    public Task TellGatewayAsync(string gateway, PromptDeletions deletions, CancellationToken cancellationToken) =>
        actors.TellAsync(GatewayActorContract.ActorTypeOn(gateway), DeleterId, GatewayActorContract.DeletePrompts, deletions, cancellationToken);

    public Task GiveUpAsync(Replica row, Wanted wanted, CancellationToken cancellationToken)
    {
        // The shared actor may have stored the specification before the replica got a worker of its own.
        Replica[] places = wanted == Wanted.Elsewhere || row.Host is null || row.IsReference ? [row] : [row, row with { Hosts = [] }];
        return Task.WhenAll(places.Select(place => Of(place).WantAsync(row.Id, wanted, null, cancellationToken)));
    }
}
