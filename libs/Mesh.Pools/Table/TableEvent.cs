using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Table;

/// <summary>All that changes the table.</summary>
internal abstract record TableEvent;

/// <summary>A caller changes the rows. <see cref="Done"/> completes when the snapshot shows it.</summary>
internal sealed record Command(Action Change) : TableEvent
{
    public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <inheritdoc cref="IReplicaHost.Changed"/>
internal sealed record HostChanged(string? Machine) : TableEvent;

/// <summary>The accounts of memory have decisions for the loop to fetch.</summary>
internal sealed record Decided : TableEvent;

internal abstract record RowEvent(ReplicaId Id) : TableEvent;

/// <summary>The row's host or its wanted state has changed.</summary>
internal sealed record News(ReplicaId Id) : RowEvent(Id);

internal sealed record ConnectionClosed(ReplicaId Id, IExpertConnection Connection, string Reason) : RowEvent(Id);

/// <summary>A request waits for the memory of the row's move.</summary>
internal sealed record MoveRecalled(ReplicaId Id) : RowEvent(Id);

/// <param name="Digest">Empty: the worker did not answer.</param>
internal sealed record DigestRead(ReplicaId Id, Order Order, string Digest) : RowEvent(Id);

/// <summary>The order is carried out. The types below say what came of it, where anything did.</summary>
internal record OrderEnded(ReplicaId Id, Order Order) : RowEvent(Id);

internal sealed record Reported(ReplicaId Id, Order Order, ExpertStatus Report) : OrderEnded(Id, Order);

internal sealed record Connected(ReplicaId Id, Order Order, IExpertConnection Connection) : OrderEnded(Id, Order);

/// <summary>The replica is loaded, but the router cannot use it.</summary>
internal sealed record Rejected(ReplicaId Id, Order Order, string Reason) : OrderEnded(Id, Order);

/// <summary>The host did not answer.</summary>
internal sealed record Failed(ReplicaId Id, Order Order, string Reason) : OrderEnded(Id, Order);
