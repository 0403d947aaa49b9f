using System.Text.Json;
using Mesh.Swarm.Remote;
using ServiceDefaults;

namespace Mesh.Swarm.Dapr.Routing;

/// <summary>Calls the units of one member's swarm, which are actors in the workers.</summary>
internal sealed class ActorCalls(SidecarHttp sidecar, string member)
{
    /// <inheritdoc cref="UnitTransport"/>
    /// <exception cref="HttpRequestException">The sidecar or the unit's host is away, or the unit has failed.</exception>
    public async Task<byte[]> SendAsync(UnitKind kind, int number, UnitCall call, CancellationToken cancellationToken)
    {
        var path = $"actors/{UnitActors.TypeOf(kind)}/{UnitActors.IdOf(member, number)}/method/{UnitActors.Method}";
        var reply = await sidecar.SendAsync(HttpMethod.Put, path, JsonSerializer.SerializeToUtf8Bytes(call, JsonSerializerOptions.Web), cancellationToken);
        return JsonSerializer.Deserialize<byte[]>(reply) ?? [];
    }
}
