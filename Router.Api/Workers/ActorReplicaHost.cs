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

    public async Task<ExpertStatus> WantAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken)
    {
        switch (wanted)
        {
            case Wanted.Unchanged: return await OrderAsync(replica, ExpertActorContract.Describe, null, cancellationToken);
            case Wanted.Inspected: return await OrderAsync(replica, ExpertActorContract.Inspect, replica.Spec, cancellationToken);
            case Wanted.Loaded: return await OrderAsync(replica, ExpertActorContract.Configure, replica.Spec, cancellationToken);
            case Wanted.Unloaded: return await OrderAsync(replica, ExpertActorContract.Unload, null, cancellationToken);
        }
        await GiveUpAsync(replica, wanted, cancellationToken);
        return new() { Id = replica.Id.Name, State = ExpertState.Unknown };
    }

    public abstract Task FollowAsync(Replica replica, CancellationToken cancellationToken);

    public abstract Task CheckAsync(Replica replica, CancellationToken cancellationToken);

    public async Task<string> FetchAsync(Replica replica, ModelPart part, CancellationToken cancellationToken)
    {
        if (part == ModelPart.Digest)
            return await actors.AskAsync<string>(replica, ExpertActorContract.Digest, null, cancellationToken);
        var card = replica.Report!.Model!;
        await tokenizers.FetchAsync(replica.Id, card, replica.Report.HasProvenVocabulary, cancellationToken);
        return card.TokenizerFile ?? "";
    }

    /// <summary>Workers refuse a connection while this node may not speak.</summary>
    public async Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken)
    {
        for (var revision = node.Revision; !node.MaySpeak;)
            revision = await node.WaitForChangeAsync(revision, cancellationToken);
        return await OpenAsync(replica.Id, cancellationToken);
    }

    protected abstract Task GiveUpAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken);

    /// <summary>Calls a method that answers with the replica's status.</summary>
    protected abstract Task<ExpertStatus> OrderAsync(Replica replica, string method, ExpertSpec? spec, CancellationToken cancellationToken);

    protected abstract Task<IExpertConnection> OpenAsync(ReplicaId replica, CancellationToken cancellationToken);
}
