using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>A channel for as long as it holds: once it has closed it stays closed and every step fails at once; the table makes another.</summary>
public interface IExpertConnection : IExpertChannel, IAsyncDisposable
{
    /// <summary>Completes with the reason when the connection is of no more use. Never faults.</summary>
    Task<string> Closed { get; }

    /// <summary>Completes when a step is under way: at once, or with the next one.</summary>
    Task Used { get; }

    /// <summary>Where the connection notes what its worker tells of other routers, and that it leaves or is silent. Null: it notes nothing.</summary>
    ExpertLoad? Load => null;

    /// <summary>True when steps go another way than the actor's calls, so that a lost sidecar does not end them.</summary>
    bool OutlivesSidecar { get; }

    /// <summary>Whether it can go on after its host has reported another card.</summary>
    bool Serves(ModelCard? before, ModelCard? now) => now == before;

    /// <summary>Takes no more steps, lets those under way end, and closes; at the latest when <paramref name="cancellationToken"/> fires. Never faults.</summary>
    Task FinishAsync(CancellationToken cancellationToken);
}
