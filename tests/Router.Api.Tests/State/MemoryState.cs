using System.Text.Json;
using Mesh.Store;

namespace Router.Api.Tests.State;

/// <summary>Keeps JSON, as Dapr's state store does.</summary>
internal sealed class MemoryState : IStateStore, IFormerStore
{
    private readonly Dictionary<string, (string Json, int Writes)> _values = [];

    /// <summary>Hears of every call before it is made, and whether it writes. It may throw.</summary>
    public Action<bool>? Before { get; set; }

    public async Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class
    {
        await Task.Yield();
        Before?.Invoke(false);
        lock (_values)
            return _values.TryGetValue(key, out var kept) ? (JsonSerializer.Deserialize<T>(kept.Json, JsonSerializerOptions.Web), $"{kept.Writes}") : (null, "");
    }

    public async Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class
    {
        await Task.Yield();
        Before?.Invoke(true);
        lock (_values)
        {
            if (tag != (_values.TryGetValue(key, out var kept) ? $"{kept.Writes}" : ""))
                return false;
            _values[key] = (JsonSerializer.Serialize(value, JsonSerializerOptions.Web), kept.Writes + 1);
            return true;
        }
    }

    public Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        Before?.Invoke(true);
        lock (_values)
            _values.Remove(key);
        return Task.CompletedTask;
    }
}
