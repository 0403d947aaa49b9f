using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Workers.Gateways;

namespace Mesh.Workers;

/// <summary>Joined machines and the workers of fleets. A gateway that has one takes its orders, and reports each of its changes.</summary>
public sealed class MachineReplicaHost(
    IRunners runners, LiveGateways gateways, MachineRoutes routes, ExpertTransport transport, ITokenizerFiles tokenizers, IMeshNode node,
    StatusPoll poll)
    : RunnerReplicaHost(runners, transport, tokenizers, node)
{
    public override event Action<string?>? Changed
    {
        add => gateways.Changed += value;
        remove => gateways.Changed -= value;
    }

    public override IReadOnlyList<WorkerProfile> Workers => [];

    public override bool RunsFleets => true;

    public override bool Runs(ModelSource source) => source is { Kind: SourceKind.Machine, IsOnServer: false };

    public override Task CheckAsync(Replica replica, CancellationToken cancellationToken)
    {
        routes.Avoid(replica.Id);
        return Task.CompletedTask;
    }

    /// <summary>A gateway that answers tells of every change, through <see cref="Changed"/>.</summary>
    public override Task FollowAsync(Replica replica, CancellationToken cancellationToken) =>
        replica.Report is { Revision: > 0 } && routes.Of(replica.Id) is { IsDown: false }
            ? Task.Delay(Timeout.Infinite, cancellationToken)
            : poll.WaitAsync(replica, cancellationToken);

    /// <summary>A machine that has left is no longer connected, but its gateway still has the replica.</summary>
    protected override Task GiveUpAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken) => wanted == Wanted.Rejected
        ? AskRunnerAsync(replica, wanted, cancellationToken)
        : routes.RetireAsync(replica.Id, cancellationToken);

    protected override async Task<ExpertStatus> OrderAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken)
    {
        var machine = replica.Host!;
        if (replica.Connection is { } connection)
        {
            if (routes.Check(replica.Id, machine, hasSessions: connection.Load is { Sessions: > 0 } or { Outstanding: > 0 }) is { } reason)
                return new() { Id = replica.Id.Name, State = ExpertState.Unreachable, Reason = reason };
        }
        // Another gateway's actor must be given the specification first.
        else if (routes.Choose(replica.Id, machine))
            wanted = Wanted.Inspected;
        return routes.Of(replica.Id) is not null ? AwayIfResting(replica, await AskRunnerAsync(replica, wanted, cancellationToken)) : new()
        {
            Id = replica.Id.Name,
            State = ExpertState.Unreachable,
            IsAway = true,
            Reason = replica.IsJoined ? $"The machine '{machine}' is not connected to the mesh." : "Its worker is not connected to the mesh.",
            Model = replica.Card,
            Memory = replica.Status.Memory,
        };
    }

    /// <summary>A resting machine says "refused", but nothing is wrong with its model, which keeps its place.</summary>
    private static ExpertStatus AwayIfResting(Replica replica, ExpertStatus status) => status is { Rest: not null, State: ExpertState.Refused, IsHost: false }
        ? status with { State = ExpertState.Unreachable, IsAway = true, Model = status.Model ?? replica.Card, StreamUrl = null, Speed = null, UsedBytes = 0 }
        : status;
}
