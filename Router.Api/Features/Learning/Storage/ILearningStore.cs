namespace Router.Api.Features.Learning.Storage;

/// <summary>Values by key, which all routers of one member share. Every method throws <see cref="LearningStoreException"/> where the store does not answer.</summary>
internal interface ILearningStore
{
    /// <summary>Null where there is none. The tag names this state of the key.</summary>
    Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class;

    /// <summary>False, and nothing is written, where somebody wrote the key after the tag was read.</summary>
    Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class;

    /// <summary>Writes values that the store forgets by itself.</summary>
    Task PutAsync<T>(IReadOnlyList<KeyValuePair<string, T>> values, TimeSpan life, CancellationToken cancellationToken) where T : class;
}

internal sealed class LearningStoreException(string message, Exception? inner = null) : Exception(message, inner);
