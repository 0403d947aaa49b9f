using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>The mesh's own workers, which run models from files and from the hub.</summary>
public sealed class WorkerReplicaHost(
    IWorkers runners, LiveWorkers workers, WorkerFeeds feeds, ExpertTransport transport, ITokenizerFiles tokenizers, IMeshNode node,
    TimeProvider time)
    : RunnerReplicaHost(runners, transport, tokenizers, node)
{
    /// <summary>While the list moves to another worker, a call for it waits.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromMilliseconds(500);

    private readonly IWorkers _runners = runners;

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
        return _runners.GiveUpAsync(replica, wanted == Wanted.Elsewhere ? wanted : Wanted.Gone, cancellationToken);
    }

    protected override async Task<ExpertStatus> OrderAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken)
    {
        var pushed = wanted == Wanted.Unchanged ? feeds.NewestOf(replica) : null;
        var status = pushed ?? await AskRunnerAsync(replica, wanted, cancellationToken);
        // The router starts beside the workers. It should know them before it loads or refuses anything.
        if ((replica is { Report: null, Host: null } && Workers.All(worker => worker.Name != status.Worker))
            || (status.State == ExpertState.Refused && replica.Report?.State != ExpertState.Refused))
            await workers.RefreshAsync().WaitAsync(ListTimeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (pushed is null)
            feeds.OnAnswered(replica, status);
        return status;
    }
}
