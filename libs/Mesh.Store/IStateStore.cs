namespace Mesh.Store;

/// <summary>JSON values by key, which routers share. Every method throws <see cref="StateStoreException"/> if the store fails.</summary>
public interface IStateStore
{
    /// <summary>The value is null if there is none. The tag names this state of the key.</summary>
    Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class;

    /// <returns>False: the key was written after the tag was read. If the store's reply was lost, this call may be the writer.</returns>
    Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class;
}

public sealed class StateStoreException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The database refuses these very values, so trying again cannot help.</summary>
    public bool IsAboutData { get; init; }
}

public static class StateUpdates
{
    private const int MaxAttempts = 32, MaxPauseMilliseconds = 500;

    /// <param name="change">Returns null to write nothing. It is called again after a lost race, so applying it twice must do no harm.</param>
    public static async Task UpdateAsync<T>(
        this IStateStore store, string key, Func<T?, T?> change, TimeProvider time, CancellationToken cancellationToken) where T : class
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (value, tag) = await store.ReadAsync<T>(key, cancellationToken);
            if (change(value) is not { } changed || await store.TryWriteAsync(key, changed, tag, cancellationToken))
                return;
            var pause = Random.Shared.Next(Math.Min(10 * attempt * attempt, MaxPauseMilliseconds));
            await Task.Delay(TimeSpan.FromMilliseconds(pause), time, cancellationToken);
        }
        throw new StateStoreException($"Other requests changed the key '{key}' during each of {MaxAttempts} attempts. Try again.");
    }
}
