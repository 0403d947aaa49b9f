using System.Text.Json;
using Mesh.Swarm.Units;
using ServiceDefaults;

namespace Expert.Worker.Swarm;

/// <summary>
/// A unit's state as actor state. Values are base64, because daprd rounds large numbers in JSON. The SDK's state manager is not used:
/// it keeps a second copy of all it has read, reads each key before it writes it, and is not safe when calls overlap.
/// </summary>
internal sealed class ActorUnitStore(SidecarHttp sidecar, string type, string id) : IUnitStore
{
    private readonly string _path = $"actors/{type}/{Uri.EscapeDataString(id)}/state";

    public async Task<byte[]?> GetAsync(string key, CancellationToken cancellationToken) =>
        await sidecar.SendAsync(HttpMethod.Get, $"{_path}/{key}", null, cancellationToken) is { Length: > 0 } json ? JsonSerializer.Deserialize<byte[]>(json) : null;

    public Task SaveAsync(IReadOnlyList<Change> changes, CancellationToken cancellationToken) =>
        sidecar.SendAsync(HttpMethod.Put, _path, JsonSerializer.SerializeToUtf8Bytes(changes.Select(OperationOf)), cancellationToken);

    private static object OperationOf(Change change) => change.ToBytes() is { } value
        ? new { operation = "upsert", request = new { key = change.Key, value } }
        : new { operation = "delete", request = new { key = change.Key } };
}
