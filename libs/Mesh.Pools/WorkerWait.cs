using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>One request as the platform sees it: it counts as demand until this is disposed, and it may wait for a fleet's first worker.</summary>
/// <remarks>Work that does not count never waits, because nothing would start a worker for it.</remarks>
internal sealed class WorkerWait(ModelNeeds needs, LoadingWait wait, DemandCounter all, DemandCounter onWorkers) : IDisposable
{
    private readonly long _began = wait.Now;
    private IDisposable? _ofMesh = needs.Counts ? all.Begin() : null, _ofWorkers;

    public bool HasWaited { get; private set; }

    /// <summary>From now on it counts for the fleets of workers too.</summary>
    public void OnNeedsWorker() => _ofWorkers ??= needs.Counts ? onWorkers.Begin() : null;

    /// <summary>Waits while any member has no replica that a worker could load.</summary>
    /// <param name="only">Null for an ensemble.</param>
    /// <returns>Whether it has waited.</returns>
    /// <exception cref="NotReadyException">It may not wait, too many do, or no worker has come in time.</exception>
    public async ValueTask<bool> WaitAsync(
        IReadOnlyList<ExpertStatus> members, ReplicaLookup replicas, ExpertId? only, GenerationQueue queue, CancellationToken cancellationToken)
    {
        if (!replicas.IsAnyParked(members))
            return false;
        // To count the tokens of an image takes a loaded model.
        if (needs is not ({ Waits: true, IsBackground: false } and ({ Counts: true } or { HasImages: true })))
            throw new NotReadyException("No worker is running, and background work does not start one.", only);
        (_ofMesh, _ofWorkers) = (_ofMesh ?? all.Begin(), _ofWorkers ?? onWorkers.Begin());
        HasWaited = true;
        return await wait.WhileAsync(() => replicas.IsAnyParked(members), only, queue, _began, cancellationToken) ? true : throw new NotReadyException(
            "No worker has started in time (Mesh__Router__LoadTimeout), or too many requests are waiting for one. Please try again later.", only);
    }

    public void Dispose()
    {
        _ofMesh?.Dispose();
        _ofWorkers?.Dispose();
    }
}
