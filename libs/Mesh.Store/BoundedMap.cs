namespace Mesh.Store;

/// <summary>Remembers so many names; the one that came first is forgotten first.</summary>
public sealed class BoundedMap<T>(int most)
{
    private readonly Dictionary<string, T> _values = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();

    public IReadOnlyDictionary<string, T> Values => _values;

    public void Set(string name, T value)
    {
        if (!_values.ContainsKey(name))
            _order.Enqueue(name);
        _values[name] = value;
        if (_order.Count > most)
            _values.Remove(_order.Dequeue());
    }
}
