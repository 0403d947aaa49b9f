using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Pools.Replicas;

namespace Router.Api.Workers;

/// <summary>The mesh's own workers, which run models from files and from the hub.</summary>
internal sealed class WorkerReplicaHost(
    ReplicaActors actors, LiveWorkers workers, WorkerFeeds feeds, ExpertTransport transport, ITokenizerFiles tokenizers, IMeshNode node,
    TimeProvider time)
    : ActorReplicaHost(actors, tokenizers, node)
{
    /// <summary>Workers of an earlier release keep no list, and the call for it only times out.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromMilliseconds(500);

    public override event Action<string?>? Changed
    {
        add => workers.Changed += value;
        remove => workers.Changed -= value;
    }

    public override IReadOnlyList<WorkerProfile> Workers => workers.All;

    public override bool Runs(ModelSource source) => source.Kind is SourceKind.File or SourceKind.Hub;

    public override Task CheckAsync(Replica replica, CancellationToken cancellationToken) =>
        replica.Host is { } worker ? workers.CheckAsync(worker, cancellationToken) : Task.CompletedTask;

    public override Task FollowAsync(Replica replica, CancellationToken cancellationToken) => feeds.FollowAsync(replica, cancellationToken);

    protected override Task GiveUpAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken)
    {
        feeds.Forget(replica);
        if (wanted == Wanted.Elsewhere)
            return Actors.TellAsync(replica, ExpertActorContract.Leave, null, cancellationToken);
        // The shared actor may have stored the specification before the replica got a worker of its own.
        Replica[] places = replica.Host is null || replica.IsReference ? [replica] : [replica, replica with { Hosts = [] }];
        return Task.WhenAll(places.Select(place => Actors.TellAsync(place, ExpertActorContract.Retire, null, cancellationToken)));
    }

    protected override async Task<ExpertStatus> OrderAsync(Replica replica, string method, ExpertSpec? spec, CancellationToken cancellationToken)
    {
        var pushed = method == ExpertActorContract.Describe ? feeds.NewestOf(replica) : null;
        var status = pushed ?? await Actors.AskAsync<ExpertStatus>(replica, method, spec, cancellationToken);
        // The router starts beside the workers. It should know them before it loads or refuses anything.
        if ((replica is { Report: null, Host: null } && Workers.All(worker => worker.Name != status.Worker))
            || (status.State == ExpertState.Refused && replica.Report?.State != ExpertState.Refused))
            await workers.RefreshAsync().WaitAsync(ListTimeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (pushed is null)
            feeds.OnAnswered(replica, status);
        return status;
    }

    protected override Task<IExpertConnection> OpenAsync(ReplicaId replica, CancellationToken cancellationToken) => transport.ConnectAsync(replica, cancellationToken);
}
