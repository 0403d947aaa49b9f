using System.Collections.Concurrent;
using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Experts;

/// <summary>Bounds the series of a meter: the first experts are counted under their names, and later ones together. Only a new name takes a lock or allocates.</summary>
public sealed class ExpertTags
{
    public const int MaxNames = 128;
    public const string Other = "(other)";

    private readonly ConcurrentDictionary<string, bool> _named = new();
    private readonly Lock _gate = new();
    private volatile int _count;

    /// <summary>The count is read first: once it is at the maximum, all names are in place.</summary>
    public KeyValuePair<string, object?> Of(ExpertId expert)
    {
        var hasRoom = _count < MaxNames;
        return new("expert", _named.ContainsKey(expert.Value) || (hasRoom && TryName(expert.Value)) ? expert.Value : Other);
    }

    private bool TryName(string name)
    {
        lock (_gate)
        {
            if (_count < MaxNames && _named.TryAdd(name, true))
                _count++;
            return _named.ContainsKey(name);
        }
    }
}
