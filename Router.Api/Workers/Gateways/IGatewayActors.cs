using Mesh.Contracts.Experts;

namespace Router.Api.Workers.Gateways;

/// <summary>The actors of gateways. A gateway is named by its <see cref="WorkerProfile.Key"/>.</summary>
/// <remarks>All calls throw <see cref="ExpertUnreachableException"/> when nobody answered or the actor failed.</remarks>
internal interface IGatewayActors
{
    /// <inheritdoc cref="GatewayActorContract.List"/>
    Task<string[]> ListGatewaysAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="GatewayActorContract.Follow"/>
    Task<MachineChanges> FollowAsync(string gateway, MachinesQuery query, CancellationToken cancellationToken);

    /// <summary>From now on, all calls of the replica go to this gateway. Null: its machine is away, and they fail at once.</summary>
    void Route(ReplicaId replica, string machine, Gateway? gateway);
}
