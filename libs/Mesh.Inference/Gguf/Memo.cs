using System.Collections.Concurrent;

namespace Mesh.Inference.Gguf;

/// <summary>Results that take long to compute, each computed once however many ask at a time. A failure is not remembered.</summary>
internal sealed class Memo<T>
{
    private const int MostEntries = 512;
    private readonly ConcurrentDictionary<string, Lazy<T>> _entries = [];

    public T Get(string key, Func<T> compute)
    {
        if (_entries.Count >= MostEntries)
            _entries.Clear();
        var entry = _entries.GetOrAdd(key, _ => new(compute));
        try
        {
            return entry.Value;
        }
        catch
        {
            _entries.TryRemove(new(key, entry));
            throw;
        }
    }
}
