using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Workers.Actors;

namespace Mesh.Workers.Gateways;

/// <summary>The gateway through which each replica of a joined machine is called. For one caller at a time for each replica.</summary>
public sealed class MachineRoutes(LiveGateways gateways, IActorCalls actors)
{
    private readonly ConcurrentDictionary<ReplicaId, (Gateway? Gateway, bool IsAvoided)> _routes = [];

    /// <summary>Null: the machine was away at the last choice.</summary>
    public Gateway? Of(ReplicaId replica) => _routes.GetValueOrDefault(replica).Gateway;

    /// <summary>A call or the connection has failed, so another gateway is chosen next.</summary>
    public void Avoid(ReplicaId replica) => _routes[replica] = (Of(replica), IsAvoided: true);

    /// <summary>For a replica without a connection.</summary>
    /// <returns>Whether it has another gateway now, or none.</returns>
    public bool Choose(ReplicaId replica, string machine)
    {
        var ((old, isAvoided), found) = (_routes.GetValueOrDefault(replica), gateways.Of(machine));
        var at = Array.IndexOf(found, old);
        var chosen = found.Length == 0 ? null : found[at < 0 ? Random.Shared.Next(found.Length) : (at + (isAvoided ? 1 : 0)) % found.Length];
        _routes[replica] = (chosen, IsAvoided: false);
        return chosen != old;
    }

    /// <summary>For a replica with a connection. If only the calls to its gateway fail and there is no other, the stream may still work.</summary>
    /// <param name="hasSessions">Its stream carries answers. They are not cut off because another gateway recovers first from an outage of the sidecars.</param>
    /// <returns>Why the connection is to be given up; null: it is kept.</returns>
    public string? Check(ReplicaId replica, string machine, bool hasSessions)
    {
        var (own, found) = (Of(replica)!, gateways.Of(machine));
        // A gateway that was down for long is known anew.
        if (Array.Find(found, gateway => gateway.Key == own.Key) is not { } same)
            return !own.IsDown ? "Its machine has disconnected." : found.Length > 0 && !hasSessions ? "Its gateway does not answer." : null;
        _routes[replica] = (same, IsAvoided: false);
        return null;
    }

    /// <summary>Forgets the replica here and at its gateway.</summary>
    public Task RetireAsync(ReplicaId replica, CancellationToken cancellationToken) => _routes.TryRemove(replica, out var route) && route.Gateway is { IsDown: false } gateway
        ? actors.TellAsync(ExpertActorContract.MachineActorTypeOn(gateway.Key), replica, ExpertActorContract.Retire, null, cancellationToken)
        : Task.CompletedTask;
}
