using Mesh.Contracts.Experts;
using Mesh.Pools.Retries;
using Router.Api.Workers.Gateways;

namespace Router.Api.Workers;

/// <summary>What only the experts of joined machines need. Their gateways report each change, so they are asked only after one.</summary>
internal sealed partial class ExpertSupervisor
{
    private MachineRoute? _route;

    /// <summary>Questions since the last change of the machine.</summary>
    private int _quietAsks;

    /// <summary>Returns when a gateway has the machine. Until then the expert is away.</summary>
    /// <returns>True: it has another actor now, which must be given the specification.</returns>
    private async Task<bool> ReachAsync(MachineRoute route, CancellationToken cancellationToken)
    {
        _quietAsks = route.Changed.IsCompleted ? 0 : _quietAsks + 1;
        var isOther = route.Choose();
        for (; route.IsAway; isOther |= route.Choose())
        {
            if (!_status.IsAway)
            {
                if (Card is not null)
                    LogAway(spec.Id);
                var away = route.Away(_status, Card);
                Publish(away, away);
            }
            (_failures, _quietAsks) = (0, 0);
            await route.Changed.WaitAsync(cancellationToken);
        }
        return isOther;
    }

    /// <summary>Ends early when its machine comes or goes.</summary>
    private Task PauseAsync(TimeSpan pause, CancellationToken cancellationToken) =>
        _route is null ? Task.Delay(pause, with.Time, cancellationToken) : WaitAsync(pause, _route.Changed, cancellationToken);

    /// <summary>For an expert that is being loaded or unloaded. A gateway may need a moment for a change that it has reported, so it is still asked now and then.</summary>
    private Task WaitForMachineAsync(Task changed, CancellationToken cancellationToken) =>
        WaitAsync(Supervision.LoadingPause + Backoff.Pause(_quietAsks, with.Options.MaxRetryDelay * 5), changed, cancellationToken);
}
