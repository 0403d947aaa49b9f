using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Pools.Replicas;

namespace Router.Api.Workers;

/// <summary>What workers and joined machines have in common: each order is a call of the replica's actor.</summary>
internal abstract class ActorReplicaHost(ReplicaActors actors, ITokenizerFiles tokenizers, IMeshNode node) : IReplicaHost
{
    public abstract event Action<string?>? Changed;

    public abstract IReadOnlyList<WorkerProfile> Workers { get; }

    public bool IsSuspended => !node.MaySpeak;

    protected ReplicaActors Actors => actors;

    public abstract bool Runs(ModelSource source);

    public Task<ExpertStatus> InspectAsync(Replica replica, CancellationToken cancellationToken) =>
        OrderAsync(replica, ExpertActorContract.Inspect, replica.Spec, cancellationToken);

    public Task<ExpertStatus> LoadAsync(Replica replica, CancellationToken cancellationToken) =>
        OrderAsync(replica, ExpertActorContract.Configure, replica.Spec, cancellationToken);

    public Task<ExpertStatus> UnloadAsync(Replica replica, CancellationToken cancellationToken) => OrderAsync(replica, ExpertActorContract.Unload, null, cancellationToken);

    public Task<ExpertStatus> DescribeAsync(Replica replica, CancellationToken cancellationToken) => OrderAsync(replica, ExpertActorContract.Describe, null, cancellationToken);

    public abstract Task CheckAsync(Replica replica, CancellationToken cancellationToken);

    public Task FetchTokenizerAsync(Replica replica, CancellationToken cancellationToken) =>
        tokenizers.FetchAsync(replica.Id, replica.Report!.Model!, replica.Report.HasProvenVocabulary, cancellationToken);

    /// <summary>Workers refuse a connection while this node may not speak.</summary>
    public async Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken)
    {
        for (var revision = node.Revision; !node.MaySpeak;)
            revision = await node.WaitForChangeAsync(revision, cancellationToken);
        return await OpenAsync(replica.Id, cancellationToken);
    }

    public Task<string> DigestAsync(Replica replica, CancellationToken cancellationToken) => actors.AskAsync<string>(replica, ExpertActorContract.Digest, null, cancellationToken);

    public Task LeaveAsync(Replica replica, CancellationToken cancellationToken) => actors.TellAsync(replica, ExpertActorContract.Leave, null, cancellationToken);

    public abstract Task RejectAsync(Replica replica, string reason, CancellationToken cancellationToken);

    public abstract Task RetireAsync(Replica replica, CancellationToken cancellationToken);

    /// <summary>Calls a method that answers with the replica's status.</summary>
    protected abstract Task<ExpertStatus> OrderAsync(Replica replica, string method, ExpertSpec? spec, CancellationToken cancellationToken);

    protected abstract Task<IExpertConnection> OpenAsync(ReplicaId replica, CancellationToken cancellationToken);
}
