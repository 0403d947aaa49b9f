namespace Router.Api.Features.Memory.Storage;

/// <summary>Values by key, which all routers share. Both methods throw <see cref="MemoryStoreException"/> if the store does not answer.</summary>
internal interface IMemoryStore
{
    /// <summary>The value is null if there is none. The tag names this state of the key.</summary>
    Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class;

    /// <summary>Returns false, and writes nothing, if somebody wrote the key after the tag was read.</summary>
    Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class;
}

internal sealed class MemoryStoreException(string message) : Exception(message);
