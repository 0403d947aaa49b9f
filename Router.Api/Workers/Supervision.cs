using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Router.Api.Settings;
using Router.Api.Workers.Gateways;
using Router.Api.Workers.Placement;

namespace Router.Api.Workers;

/// <summary>What the supervisors of all experts share.</summary>
/// <param name="RejectsAsync">Gives the reason why a loaded expert cannot be used, or null.</param>
/// <param name="ChangedAsync">Is called when an expert's status has changed. It ends when the pools have the change.</param>
internal sealed record Supervision(
    IExpertActors Actors, IExpertTransport Transport, Residency Residency, RegistryOptions Options, IdlePace Pace, TimeProvider Time, ILogger Logger,
    Func<ExpertStatus, CancellationToken, Task<string?>> RejectsAsync, Func<Task> ChangedAsync)
{
    /// <summary>Null where the actors tell nothing of their workers.</summary>
    public Placer? Placer { get; } = Actors is IWorkerActors workers ? new(workers, Residency, Time) : null;

    /// <summary>Null where nobody is audited.</summary>
    public IReplicaStandings? Standings { get; init; }

    /// <summary>Null where the actors tell nothing of gateways.</summary>
    public LiveGateways? Gateways { get; } = Actors is IGatewayActors gateways ? new(gateways, Options.CallTimeout, Time) : null;

    /// <summary>Between questions to an expert that loads; each is answered when it is loaded, or after a quarter of a second.</summary>
    public static readonly TimeSpan LoadingPause = TimeSpan.FromMilliseconds(20);

    /// <summary>As <see cref="ChangedAsync"/>, for a change that nobody waits for.</summary>
    public void Changed() => _ = ChangedAsync();
}
