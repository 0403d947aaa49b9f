using Dapr.Client;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using ServiceDefaults;

namespace Router.Api.Features.Memory.Storage;

internal sealed class DaprMemoryStore(DaprClient dapr, IOptions<RegistryOptions> mesh, TimeProvider time) : IMemoryStore
{
    private static readonly StateOptions FirstWrite = new() { Concurrency = ConcurrencyMode.FirstWrite, Consistency = ConsistencyMode.Strong };

    /// <summary>The store's own message is left out, because it may quote the value.</summary>
    private readonly SidecarDeadline _deadline =
        new(TimeSpan.FromSeconds(15), time, _ => new MemoryStoreException($"The state store '{mesh.Value.StateStore}' is unavailable."));

    public Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class =>
        _deadline.RunAsync(token => dapr.GetStateAndETagAsync<T?>(mesh.Value.StateStore, key, ConsistencyMode.Strong, null, token), cancellationToken);

    public async Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class
    {
        try
        {
            return await _deadline.RunAsync(token => dapr.TrySaveStateAsync(mesh.Value.StateStore, key, value, tag, FirstWrite, null, token), cancellationToken);
        }
        catch (MemoryStoreException)
        {
            // Some stores report a lost race as an internal error.
            if ((await ReadAsync<T>(key, cancellationToken)).Tag == tag)
                throw;
            return false;
        }
    }
}
