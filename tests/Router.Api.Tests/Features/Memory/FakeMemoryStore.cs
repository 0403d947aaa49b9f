using Mesh.Store;
using Router.Api.Tests.Features.Learning;

namespace Router.Api.Tests.Features.Memory;

/// <summary>Several routers can share one.</summary>
internal sealed class FakeMemoryStore : IStateStore
{
    public MemoryLearningStore State { get; } = new();

    public string Text => string.Concat(State.Values.Values);

    public Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class => State.ReadAsync<T>(key, cancellationToken);

    public Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class =>
        State.TryWriteAsync(key, value, tag, cancellationToken);

    public Task PutAsync<T>(IReadOnlyList<KeyValuePair<string, T>> values, TimeSpan life, CancellationToken cancellationToken) where T : class =>
        State.PutAsync(values, life, cancellationToken);
}
