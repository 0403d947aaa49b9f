using System.Text.Json;
using Mesh.Store;

namespace Router.Api.Tests.Features.Learning;

/// <summary>Keeps JSON, as the state store does. Several routers can share one.</summary>
internal sealed class MemoryLearningStore : IStateStore
{
    private readonly Dictionary<string, (string Json, int Writes)> _values = [];

    /// <summary>Hears the key of every call before it is made; it may throw.</summary>
    public Action<string, bool>? Before { get; set; }

    public IReadOnlyDictionary<string, string> Values
    {
        get
        {
            lock (_values)
                return _values.ToDictionary(v => v.Key, v => v.Value.Json);
        }
    }

    public async Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class
    {
        await Task.Yield();
        Before?.Invoke(key, false);
        lock (_values)
            return _values.TryGetValue(key, out var kept) ? (JsonSerializer.Deserialize<T>(kept.Json, JsonSerializerOptions.Web), $"{kept.Writes}") : (null, "");
    }

    public async Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class
    {
        await Task.Yield();
        Before?.Invoke(key, true);
        lock (_values)
        {
            if (tag != (_values.TryGetValue(key, out var kept) ? $"{kept.Writes}" : ""))
                return false;
            _values[key] = (JsonSerializer.Serialize(value, JsonSerializerOptions.Web), kept.Writes + 1);
            return true;
        }
    }

    public Task PutAsync<T>(IReadOnlyList<KeyValuePair<string, T>> values, TimeSpan life, CancellationToken cancellationToken) where T : class
    {
        foreach (var (key, value) in values)
        {
            Before?.Invoke(key, true);
            lock (_values)
                _values[key] = (JsonSerializer.Serialize(value, JsonSerializerOptions.Web), 1);
        }
        return Task.CompletedTask;
    }
}
