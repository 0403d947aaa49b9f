using System.Globalization;
using System.Text.Json;
using Dapr.Client;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using ServiceDefaults;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>In the Dapr state store, a key for each, which the store forgets by itself.</summary>
internal sealed class DaprResponseStore(DaprClient dapr, IOptions<RegistryOptions> mesh, IOptions<RouterOptions> router, TimeProvider time) : IResponseStore
{
    /// <summary>A sidecar takes 4 MiB in one call, and a conversation is several of them.</summary>
    private const int MostBytes = 1 << 20;

    public Task<StoredResponse?> LoadAsync(string id, CancellationToken cancellationToken) =>
        Deadline.RunAsync(token => dapr.GetStateAsync<StoredResponse?>(mesh.Value.StateStore, Key(id), ConsistencyMode.Strong, null, token), cancellationToken);

    public async Task SaveAsync(string id, StoredResponse response, CancellationToken cancellationToken)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(response, dapr.JsonSerializerOptions);
        if (bytes.Length > MostBytes)
            throw new ResponseStoreException($"The response has {bytes.Length} bytes; at most {MostBytes} can be stored.");
        var metadata = new Dictionary<string, string> { ["ttlInSeconds"] = ((long)router.Value.ResponseTtl.TotalSeconds).ToString(CultureInfo.InvariantCulture) };
        await Deadline.RunAsync(
            token => dapr.SaveStateAsync(mesh.Value.StateStore, Key(id), response, new() { Consistency = ConsistencyMode.Strong }, metadata, token), cancellationToken);
    }

    public Task DeleteAsync(string id, CancellationToken cancellationToken) => Deadline.RunAsync(
        token => dapr.DeleteStateAsync(mesh.Value.StateStore, Key(id), new() { Consistency = ConsistencyMode.Strong }, null, token), cancellationToken);

    private static string Key(string id) => "response-" + id;

    private SidecarDeadline Deadline =>
        new(mesh.Value.CallTimeout, time, fault => new ResponseStoreException($"The state store '{mesh.Value.StateStore}' is unavailable: {fault.Message}", fault));
}
