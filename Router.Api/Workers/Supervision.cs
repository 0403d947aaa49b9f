using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Router.Api.Settings;
using Router.Api.Workers.Gateways;
using Router.Api.Workers.Placement;

namespace Router.Api.Workers;

/// <summary>What the supervisors of all experts share.</summary>
/// <param name="RejectsAsync">Gives the reason why a loaded expert cannot be used, or null.</param>
/// <param name="Changed">Is called when an expert's status has changed.</param>
internal sealed record Supervision(
    IExpertActors Actors, IExpertTransport Transport, Residency Residency, RegistryOptions Options, IdlePace Pace, TimeProvider Time, ILogger Logger,
    Func<ExpertStatus, CancellationToken, Task<string?>> RejectsAsync, Action Changed)
{
    /// <summary>Null where the actors tell nothing of their workers.</summary>
    public Placer? Placer { get; } = Actors is IWorkerActors workers ? new(workers, Residency, Time) : null;

    /// <summary>Null where nobody is audited.</summary>
    public IReplicaStandings? Standings { get; init; }

    /// <summary>Null where the actors tell nothing of gateways.</summary>
    public LiveGateways? Gateways { get; } = Actors is IGatewayActors gateways ? new(gateways, Options.CallTimeout, Time) : null;

    /// <summary>Between questions to an expert that loads; each is answered when it is loaded, or after a quarter of a second.</summary>
    public static readonly TimeSpan LoadingPause = TimeSpan.FromMilliseconds(20);
}
