using Dapr.Actors;
using Dapr.Actors.Runtime;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Governance.Http;
using Mesh.Runner;

namespace Expert.Worker.Actors;

/// <summary>The methods of <see cref="WorkerActorContract"/>; Dapr finds them by name.</summary>
public interface IWorkerActor : IActor
{
    /// <inheritdoc cref="WorkerActorContract.Announce"/>
    Task AnnounceAsync(WorkerProfile worker);

    /// <inheritdoc cref="WorkerActorContract.List"/>
    Task<WorkerProfile[]> ListAsync();

    /// <inheritdoc cref="WorkerActorContract.Profile"/>
    Task<WorkerProfile> ProfileAsync();

    /// <inheritdoc cref="WorkerActorContract.Follow"/>
    Task<RunnerNews> FollowAsync(NewsQuery query);

    /// <inheritdoc cref="WorkerActorContract.DeletePrompts"/>
    Task<int> DeletePromptsAsync(PromptDeletions deletions);
}

[Actor(TypeName = WorkerActorContract.ActorType)]
internal sealed class WorkerActor(ActorHost host, OwnProfile profile, ExpertOwners owners, ModelRunner runner, NodeSleep sleep, TimeProvider time)
    : Actor(host), IWorkerActor
{
    private readonly Dictionary<string, (WorkerProfile Profile, TimeSpan Heard)> _workers = [];

    public Task AnnounceAsync(WorkerProfile worker)
    {
        Expire();
        if (_workers.Count < WorkerActorContract.MaxWorkers || _workers.ContainsKey(worker.Key))
            _workers[worker.Key] = (worker, sleep.AwakeTime);
        return Task.CompletedTask;
    }

    public Task<WorkerProfile[]> ListAsync()
    {
        Expire();
        return Task.FromResult<WorkerProfile[]>([.. _workers.Values.Select(worker => worker.Profile)]);
    }

    public Task<WorkerProfile> ProfileAsync() => profile.ReadAsync(owners.Experts);

    public Task<RunnerNews> FollowAsync(NewsQuery query) => profile.FollowAsync(
        query.Wait < GatewayActorContract.MaxWait ? query : query with { Wait = GatewayActorContract.MaxWait }, CancellationToken.None);

    /// <summary>An actor's turns must be short. After a timeout the work goes on, and the router asks again.</summary>
    public Task<int> DeletePromptsAsync(PromptDeletions deletions) =>
        Task.Run(() => runner.DeletePromptsAsync(deletions, CancellationToken.None)).WaitAsync(GatewayActorContract.MaxWait, time);

    private void Expire()
    {
        foreach (var (key, worker) in _workers)
            if (sleep.AwakeTime - worker.Heard > WorkerActorContract.AnnounceInterval * 3)
                _workers.Remove(key);
    }
}
