using System.Globalization;
using System.Text.Json;
using Dapr.Client;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Mesh.Store;

/// <summary>The router's only way to Dapr's state.</summary>
/// <param name="timeout">Of each call to the sidecar.</param>
/// <param name="prefix">Stands before every key.</param>
/// <param name="isPrivate">Errors leave out the store's own message, because it may quote a value.</param>
public sealed class DaprState(DaprClient dapr, string store, TimeSpan timeout, TimeProvider time, string prefix = "", bool isPrivate = false)
    : IStateStore
{
    private static readonly StateOptions Strong = new() { Consistency = ConsistencyMode.Strong };
    private static readonly StateOptions FirstWrite = new() { Concurrency = ConcurrencyMode.FirstWrite, Consistency = ConsistencyMode.Strong };

    private readonly SidecarDeadline _deadline = new(timeout, time, fault => isPrivate
        ? new StateStoreException($"The state store '{store}' is unavailable.")
        : new StateStoreException($"The state store '{store}' is unavailable: {fault.GetBaseException().Message}", fault));

    /// <summary>With a long timeout, because a rating or a correction that is given up on is lost.</summary>
    public static DaprState ForFeedback(IServiceProvider provider, string prefix = "", bool isPrivate = false) => new(
        provider.GetRequiredService<DaprClient>(), provider.GetRequiredService<IOptions<RegistryOptions>>().Value.StateStore,
        TimeSpan.FromSeconds(15), provider.GetRequiredService<TimeProvider>(), prefix, isPrivate);

    public Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class =>
        _deadline.RunAsync(token => dapr.GetStateAndETagAsync<T?>(store, prefix + key, ConsistencyMode.Strong, null, token), cancellationToken);

    public async Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class
    {
        try
        {
            return await _deadline.RunAsync(
                token => dapr.TrySaveStateAsync(store, prefix + key, value, tag, FirstWrite, null, token), cancellationToken);
        }
        catch (StateStoreException)
        {
            // Some stores report a lost race as an internal error.
            if ((await ReadAsync<T>(key, cancellationToken)).Tag == tag)
                throw;
            return false;
        }
    }

    public Task PutAsync<T>(IReadOnlyList<KeyValuePair<string, T>> values, TimeSpan life, CancellationToken cancellationToken) where T : class
    {
        var writes = values.Select(one => new StateTransactionRequest(prefix + one.Key,
            JsonSerializer.SerializeToUtf8Bytes(one.Value, dapr.JsonSerializerOptions), StateOperationType.Upsert, metadata: Expiry(life)));
        // The client's bulk save does not show the sidecar its API token.
        return _deadline.RunAsync(token => dapr.ExecuteStateTransactionAsync(store, [.. writes], null, token), cancellationToken);
    }

    public Task PutAsync<T>(string key, T value, TimeSpan life, CancellationToken cancellationToken) =>
        _deadline.RunAsync(token => dapr.SaveStateAsync(store, prefix + key, value, Strong, Expiry(life), token), cancellationToken);

    public Task DeleteAsync(string key, CancellationToken cancellationToken) =>
        _deadline.RunAsync(token => dapr.DeleteStateAsync(store, prefix + key, Strong, null, token), cancellationToken);

    private static Dictionary<string, string> Expiry(TimeSpan life) =>
        new() { ["ttlInSeconds"] = ((long)life.TotalSeconds).ToString(CultureInfo.InvariantCulture) };
}
