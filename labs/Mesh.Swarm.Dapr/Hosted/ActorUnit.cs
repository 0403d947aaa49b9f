using System.Text.Json;
using Mesh.Learning.Swarms;
using Mesh.Swarm.Remote;
using ServiceDefaults;

namespace Mesh.Swarm.Dapr.Hosted;

/// <summary>
/// An agent's place, a shard or the broker: the actor's type says which.
/// The actor stays as long as an expert's, so the unit frees its memory itself (<see cref="HostedUnit.IdleTimeout"/>).
/// </summary>
internal sealed class ActorUnit(string type, string id, SidecarHttp sidecar, TimeProvider time) : ISwarmUnit
{
    private readonly HostedUnit _unit = new(
        Enum.GetValues<UnitKind>().Single(kind => UnitActors.TypeOf(kind) == type), new ActorUnitStore(sidecar, type, id, time), time);

    public Task<byte[]> CallAsync(JsonElement call) =>
        _unit.CallAsync(call.Deserialize<UnitCall>(JsonSerializerOptions.Web) ?? throw new InvalidDataException("The call is empty."));

    public void Dispose() => _unit.Dispose();
}
