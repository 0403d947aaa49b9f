using System.Text.Json;
using Mesh.Swarm.Units;
using ServiceDefaults;

namespace Mesh.Swarm.Dapr.Hosted;

/// <summary>
/// A unit's state as actor state. Values are base64, because daprd rounds large numbers in JSON. The SDK's state manager is not used:
/// it keeps a second copy of all it has read, reads each key before it writes it, and is not safe when calls overlap.
/// </summary>
internal sealed class ActorUnitStore(SidecarHttp sidecar, string type, string id, TimeProvider time) : IUnitStore
{
    /// <summary>
    /// When an actor moves, daprd 1.16 holds back its calls for state and waits for its turn to end. So the turn must give up,
    /// and before 15 s have passed: after that daprd breaks its own lock and can crash.
    /// </summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private readonly string _path = $"actors/{type}/{Uri.EscapeDataString(id)}/state";

    public async Task<byte[]?> GetAsync(string key, CancellationToken cancellationToken) =>
        await SendAsync(HttpMethod.Get, $"{_path}/{key}", null, cancellationToken) is { Length: > 0 } json ? JsonSerializer.Deserialize<byte[]>(json) : null;

    public Task SaveAsync(IReadOnlyList<Change> changes, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Put, _path, JsonSerializer.SerializeToUtf8Bytes(changes.Select(OperationOf)), cancellationToken);

    private Task<byte[]> SendAsync(HttpMethod method, string path, byte[]? json, CancellationToken cancellationToken) =>
        new SidecarDeadline(Limit, time).RunAsync(token => sidecar.SendAsync(method, path, json, token), cancellationToken);

    private static object OperationOf(Change change) => change.ToBytes() is { } value
        ? new { operation = "upsert", request = new { key = change.Key, value } }
        : new { operation = "delete", request = new { key = change.Key } };
}
