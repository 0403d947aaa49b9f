using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>The runners on this computer: the children of <c>mesh serve</c>, or that of an own machine.</summary>
/// <param name="runners">The first has the replicas that name no worker.</param>
/// <param name="others">For joined machines, whose gateways are actors.</param>
/// <param name="find">The replica's row of now; null: it is not in the table.</param>
public sealed class LocalWorkers(IReadOnlyList<ILocalRunner> runners, ActorWorkers others, Func<ReplicaId, Replica?> find) : IWorkers
{
    /// <summary>The router knows a key only from <see cref="ListAsync"/>.</summary>
    private readonly ConcurrentDictionary<string, ILocalRunner> _byKey = [];

    public IRunner Of(ReplicaId replica) => find(replica) is { IsJoined: false } row ? Of(row) : others.Of(replica);

    public IRunner Of(Replica row) => row.IsJoined ? others.Of(row) : On(row.Host);

    public async Task<WorkerProfile[]> ListAsync(CancellationToken cancellationToken) =>
        [.. (await Task.WhenAll(runners.Select(runner => FindProfileAsync(runner, cancellationToken)))).OfType<WorkerProfile>()];

    public Task<WorkerProfile> ProfileAsync(string worker, CancellationToken cancellationToken) => On(worker).ProfileAsync(cancellationToken);

    /// <summary>No sidecar cuts this call short, so it stays open while the mesh sleeps.</summary>
    public Task<RunnerNews> FollowAsync(string worker, NewsQuery query, CancellationToken cancellationToken) =>
        On(worker).FollowAsync(query with { Wait = IdlePace.MaxWithoutStream }, cancellationToken);

    public Task<int> DeletePromptsAsync(string worker, PromptDeletions deletions, CancellationToken cancellationToken) =>
        On(worker).DeletePromptsAsync(deletions, cancellationToken);

    /// <summary>Between "any worker" and the first one, a replica moves only in the table.</summary>
    public Task GiveUpAsync(Replica row, Wanted wanted, CancellationToken cancellationToken) =>
        wanted == Wanted.Elsewhere && Of(row.Id) == Of(row) ? Task.CompletedTask : Of(row).WantAsync(row.Id, wanted, null, cancellationToken);

    private ILocalRunner On(string? worker) => worker is null ? runners[0] : _byKey[worker];

    /// <summary>Null: it is down.</summary>
    private async Task<WorkerProfile?> FindProfileAsync(ILocalRunner runner, CancellationToken cancellationToken)
    {
        try
        {
            var profile = await runner.ProfileAsync(cancellationToken);
            _byKey[profile.Key] = runner;
            return profile;
        }
        catch (ExpertUnreachableException)
        {
            return null;
        }
    }
}
