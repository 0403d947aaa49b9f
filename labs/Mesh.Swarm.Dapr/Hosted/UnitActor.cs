using Dapr.Actors;
using Dapr.Actors.Runtime;
using Mesh.Swarm.Remote;
using ServiceDefaults;

namespace Mesh.Swarm.Dapr.Hosted;

/// <summary>The method of <see cref="UnitActors"/>; Dapr finds it by name.</summary>
public interface IUnitActor : IActor
{
    /// <inheritdoc cref="HostedUnit.CallAsync"/>
    Task<byte[]> CallAsync(UnitCall call);
}

/// <summary>An agent's place, a shard or the broker: the actor's type says which.</summary>
internal sealed class UnitActor : Actor, IUnitActor
{
    private readonly HostedUnit _unit;

    public UnitActor(ActorHost host, SidecarHttp sidecar, TimeProvider time) : base(host)
    {
        var type = host.ActorTypeInfo.ActorTypeName;
        _unit = new(Enum.GetValues<UnitKind>().Single(kind => UnitActors.TypeOf(kind) == type), new ActorUnitStore(sidecar, type, host.Id.GetId(), time), time);
    }

    public Task<byte[]> CallAsync(UnitCall call) => _unit.CallAsync(call);

    protected override Task OnDeactivateAsync()
    {
        _unit.Dispose();
        return Task.CompletedTask;
    }
}
