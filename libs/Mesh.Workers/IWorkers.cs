using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>The way to the mesh's own workers. A worker is named by its <see cref="WorkerProfile.Key"/>.</summary>
/// <remarks>Every call ends in bounded time, and throws <see cref="ExpertUnreachableException"/> when nobody answered.</remarks>
public interface IWorkers : IRunners
{
    Task<WorkerProfile[]> ListAsync(CancellationToken cancellationToken);

    Task<WorkerProfile> ProfileAsync(string worker, CancellationToken cancellationToken);

    Task<RunnerNews> FollowAsync(string worker, NewsQuery query, CancellationToken cancellationToken);

    /// <returns>The number of files that it has deleted.</returns>
    Task<int> DeletePromptsAsync(string worker, PromptDeletions deletions, CancellationToken cancellationToken);

    /// <summary>Takes the replica from the row's worker: it is <see cref="Wanted.Elsewhere"/> or <see cref="Wanted.Gone"/>.</summary>
    Task GiveUpAsync(Replica row, Wanted wanted, CancellationToken cancellationToken);
}
