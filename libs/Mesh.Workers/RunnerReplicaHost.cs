using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>What workers and joined machines have in common: each order is a call of the replica's runner.</summary>
public abstract class RunnerReplicaHost(IRunners runners, ExpertTransport transport, ITokenizerFiles tokenizers, IMeshNode node)
    : IReplicaHost
{
    public abstract event Action<string?>? Changed;

    public abstract IReadOnlyList<WorkerProfile> Workers { get; }

    public bool IsSuspended => !node.MaySpeak;

    public virtual bool RunsFleets => false;

    public abstract bool Runs(ModelSource source);

    public async Task<ExpertStatus> WantAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken)
    {
        // A fleet's router that is not admitted may not know the last votes. Its orders would undo them for all other routers.
        if (wanted is not (Wanted.Elsewhere or Wanted.Gone or Wanted.Rejected))
        {
            for (var revision = node.Revision; node.Refusal is not null;)
                revision = await node.WaitForChangeAsync(revision, cancellationToken);
            return await OrderAsync(replica, wanted, cancellationToken);
        }
        if (node.Refusal is null)
            await GiveUpAsync(replica, wanted, cancellationToken);
        return new() { Id = replica.Id.Name, State = ExpertState.Unknown };
    }

    public abstract Task FollowAsync(Replica replica, CancellationToken cancellationToken);

    public abstract Task CheckAsync(Replica replica, CancellationToken cancellationToken);

    public async Task<string> FetchAsync(Replica replica, ModelPart part, CancellationToken cancellationToken)
    {
        if (part == ModelPart.Digest)
            return await runners.Of(replica.Id).DigestAsync(replica.Id, cancellationToken);
        var card = replica.Report!.Model!;
        await tokenizers.FetchAsync(replica.Id, card, replica.Report.HasProvenVocabulary, cancellationToken);
        return card.TokenizerFile ?? "";
    }

    /// <summary>Workers refuse a connection while this node may not speak.</summary>
    public async Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken)
    {
        for (var revision = node.Revision; !node.MaySpeak;)
            revision = await node.WaitForChangeAsync(revision, cancellationToken);
        return await transport.ConnectAsync(replica.Id, replica.IsRelayed, cancellationToken, replica.FleetWorker is null ? null : replica.Expert);
    }

    protected abstract Task GiveUpAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken);

    protected abstract Task<ExpertStatus> OrderAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken);

    protected Task<ExpertStatus> AskRunnerAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken) =>
        runners.Of(replica).WantAsync(replica.Id, wanted, replica.Spec, cancellationToken);
}
