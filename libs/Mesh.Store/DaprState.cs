using Dapr.Client;
using ServiceDefaults;

namespace Mesh.Store;

/// <summary>The router's only way to Dapr's state.</summary>
/// <param name="timeout">Of each call to the sidecar.</param>
/// <param name="isPrivate">Errors leave out the store's own message, because it may quote a value.</param>
public sealed class DaprState(DaprClient dapr, string store, TimeSpan timeout, TimeProvider time, bool isPrivate = false) : IStateStore, IFormerStore
{
    private static readonly StateOptions Strong = new() { Consistency = ConsistencyMode.Strong };
    private static readonly StateOptions FirstWrite = new() { Concurrency = ConcurrencyMode.FirstWrite, Consistency = ConsistencyMode.Strong };

    private readonly SidecarDeadline _deadline = new(timeout, time, fault => isPrivate
        ? new StateStoreException($"The state store '{store}' is unavailable{(IsFull(fault) ? ", because its disk is full" : "")}.")
        : new StateStoreException($"The state store '{store}' is unavailable: {fault.GetBaseException().Message}", fault));

    public Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class =>
        _deadline.RunAsync(token => dapr.GetStateAndETagAsync<T?>(store, key, ConsistencyMode.Strong, null, token), cancellationToken);

    public async Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class
    {
        try
        {
            return await _deadline.RunAsync(
                token => dapr.TrySaveStateAsync(store, key, value, tag, FirstWrite, null, token), cancellationToken);
        }
        catch (StateStoreException)
        {
            // Some stores report a lost race as an internal error.
            if ((await ReadAsync<T>(key, cancellationToken)).Tag == tag)
                throw;
            return false;
        }
    }

    public Task DeleteAsync(string key, CancellationToken cancellationToken) =>
        _deadline.RunAsync(token => dapr.DeleteStateAsync(store, key, Strong, null, token), cancellationToken);

    private static bool IsFull(Exception fault) => fault.GetBaseException().Message.Contains("disk is full", StringComparison.Ordinal);
}
