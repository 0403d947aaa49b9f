using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Memories;

/// <summary>The memories of a shard, without gaps: the last one moves into the place of one that is removed. Each method that changes it returns what must be saved.</summary>
internal sealed class ShardState(SwarmOptions options)
{
    /// <summary>Removing stops for one save when it has changed so many pages, so that no save is larger than a store takes.</summary>
    private const int MostPages = 16;

    private const string HeadKey = "shard";

    private readonly Pages<Memory> _memories = new(32);
    private readonly Dictionary<Guid, int> _positions = [];
    private readonly List<SignKey> _keys = [];
    private readonly List<long> _ends = [];

    public int Count => _memories.Count;

    public static async Task<ShardState> LoadAsync(IUnitStore store, SwarmOptions options, CancellationToken cancellationToken)
    {
        var state = new ShardState(options);
        await state._memories.LoadAsync(store, (await store.ReadAsync<Head>(HeadKey, cancellationToken))?.Memories ?? 0, cancellationToken);
        for (var at = 0; at < state.Count; at++)
            state.Index(at);
        return state;
    }

    public IEnumerable<Memory> Near(SignKey key) => key.Nearest(CollectionsMarshal.AsSpan(_keys), Shard.Compared).Select(at => _memories[at]);

    public List<Change> Keep(Memory memory)
    {
        if (!_positions.TryGetValue(memory.Example.Id, out var at))
            at = Count;
        else if (!memory.Example.Supersedes(_memories[at].Example))
            return [];
        // Where all are worth more than the new one, it is the one to be collected.
        if (at == Count && Count >= options.MaxMemories && EndOf(memory) < _ends[FirstToEnd()])
            return [];
        _memories[at] = memory;
        Index(at);
        while (_memories.ChangedPages < MostPages && FirstToEnd() is var first && (Count > options.MaxMemories || _ends[first] < memory.Example.At.UtcTicks))
            Remove(first);
        return Save();
    }

    /// <param name="left">Those that are done are taken out of it.</param>
    public List<Change> ForgetSome(HashSet<Guid> left)
    {
        var before = Count;
        left.RemoveWhere(id => !_positions.ContainsKey(id));
        for (var at = Count - 1; left.Count > 0 && _memories.ChangedPages < MostPages; at--)
            if (left.Remove(_memories[at].Example.Id))
                Remove(at);
        return Count == before ? [] : Save();
    }

    /// <summary>When it is collected, in ticks. A fitness below 0 shortens its life, down to a tenth.</summary>
    private long EndOf(Memory memory) => memory.Example.At.UtcTicks + (long)(options.MemoryLife.Ticks * Math.Clamp(1.0 + memory.Fitness, 0.1, 1));

    private int FirstToEnd() => _ends.IndexOf(TensorPrimitives.Min<long>(CollectionsMarshal.AsSpan(_ends)));

    private void Remove(int at)
    {
        _positions.Remove(_memories[at].Example.Id);
        var last = _memories.RemoveLast();
        _keys.RemoveAt(Count);
        _ends.RemoveAt(Count);
        if (at == Count)
            return;
        _memories[at] = last;
        Index(at);
    }

    private void Index(int at)
    {
        if (at == _keys.Count)
        {
            _keys.Add(default);
            _ends.Add(0);
        }
        var memory = _memories[at];
        (_positions[memory.Example.Id], _keys[at], _ends[at]) = (at, SignKey.Of(memory.Example.Embedding), EndOf(memory));
    }

    private List<Change> Save() => [.. _memories.TakeChanges(), new(HeadKey, new Head(Count))];

    private sealed record Head(int Memories);
}
