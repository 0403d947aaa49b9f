namespace Mesh.Swarm.Units;

/// <summary>A list that is stored in pages, so that a change writes only the pages it touches. The owner stores <see cref="Count"/> in the same save.</summary>
internal sealed class Pages<T>(int size)
{
    private readonly List<T> _items = [];
    private readonly SortedSet<int> _changed = [];

    public int Count => _items.Count;

    public int ChangedPages => _changed.Count;

    public IReadOnlyList<T> Items => _items;

    /// <summary>Setting the item at <see cref="Count"/> adds it.</summary>
    public T this[int index]
    {
        get => _items[index];
        set
        {
            if (index == Count)
                _items.Add(value);
            else
                _items[index] = value;
            _changed.Add(index / size);
        }
    }

    public async Task LoadAsync(IUnitStore store, int count, CancellationToken cancellationToken)
    {
        for (var page = 0; page * size < count; page++)
            _items.AddRange(await store.RequireAsync<List<T>>(Key(page), cancellationToken));
        if (Count != count)
            throw new InvalidDataException($"The swarm's state has {Count} entries where it should have {count}.");
    }

    public T RemoveLast()
    {
        var last = _items[^1];
        _items.RemoveAt(Count - 1);
        _changed.Add(Count / size);
        return last;
    }

    public void ReplaceAll(IReadOnlyList<T> items)
    {
        for (var page = 0; page * size < Math.Max(Count, items.Count); page++)
            _changed.Add(page);
        _items.Clear();
        _items.AddRange(items);
    }

    /// <summary>The pages that changed since the last call.</summary>
    public List<Change> TakeChanges()
    {
        List<Change> changes = [.. _changed.Select(page => new Change(Key(page), page * size < Count ? _items.GetRange(page * size, Math.Min(size, Count - page * size)) : null))];
        _changed.Clear();
        return changes;
    }

    private static string Key(int page) => $"page-{page}";
}
