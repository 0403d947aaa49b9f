using System.Buffers;
using System.Runtime.InteropServices;
using Mesh.Memory.Vectors;
using Mesh.Memory.Words;

namespace Mesh.Memory;

/// <summary>The memories of one scope, by their letter groups and by their vectors. Safe for concurrent use.</summary>
internal sealed class ScopeIndex
{
    private const int MaxByLetters = 16, MaxByVector = 8, MaxAlike = 64;

    /// <summary>A search reads the rarest groups first, and stops after so many listed memories.</summary>
    private const int MaxRead = 400_000;

    /// <summary>Added to the number of memories, so that a group does not count as common among three.</summary>
    private const double Smoothing = 10;

    /// <summary>That of a group in one of about 250 memories. In a large store, one new word would otherwise outweigh the subject.</summary>
    private const double MaxWeight = 5.5;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _slots = [];

    /// <summary>A list keeps the slots of removed memories until <see cref="Compact"/>. Its count leaves them out.</summary>
    private readonly Dictionary<long, (List<int> Slots, int Count)> _lists = [];
    private readonly List<(Entry? Entry, float Scale)> _entries = [];

    /// <summary>All slots before this one have a vector of this model.</summary>
    private (Calibration? Model, int Slot) _embedded;

    public bool IsEmpty => _slots.Count == 0;

    public void Add(Entry entry)
    {
        var terms = TermsOf(entry);
        lock (_lock)
        {
            Remove(entry.Id);
            var slot = _slots[entry.Id] = _entries.Count;
            _entries.Add((entry, 1 / MathF.Sqrt(terms.Length)));
            foreach (var term in terms)
            {
                ref var list = ref CollectionsMarshal.GetValueRefOrAddDefault(_lists, term, out _);
                (list.Slots ??= new(1)).Add(slot);
                list.Count++;
            }
        }
    }

    public void Remove(string id)
    {
        lock (_lock)
        {
            if (!_slots.Remove(id, out var slot))
                return;
            foreach (var term in TermsOf(_entries[slot].Entry!))
                if (--CollectionsMarshal.GetValueRefOrNullRef(_lists, term).Count == 0)
                    _lists.Remove(term);
            _entries[slot] = default;
            if (_entries.Count > 2 * _slots.Count)
                Compact();
        }
    }

    public bool Has(Entry entry)
    {
        lock (_lock)
            return _slots.TryGetValue(entry.Id, out var slot) && _entries[slot].Entry is { } now && (now.Question, now.Correction) == (entry.Question, entry.Correction);
    }

    /// <summary>Those with the same <see cref="Wording.Plain"/>.</summary>
    public Entry[] Same(Wording question) => Array.FindAll(Listed(PlainTermOf(question)), entry => new Wording(entry.Question).Plain == question.Plain);

    /// <summary>Also those with the same content words, unless they are too many to compare in an import.</summary>
    public IEnumerable<Entry> Alike(Wording question) => Listed(PlainTermOf(question)).Union(Listed(ContentTermOf(question)));

    /// <summary>From 0 to 1. A rare group counts more, and one that the correction has is not held against the question.</summary>
    public double SharedLetters(Wording known, Wording answer, Wording asked)
    {
        lock (_lock)
            return known.Groups.Length == 0 || asked.Groups.Length == 0 ? 0
                : Math.Sqrt(ShareOf(known.Groups, asked.Groups) * ShareOf(asked.Groups, known.Groups.Concat(answer.Groups)));

        double ShareOf(long[] groups, IEnumerable<long> others) => groups.Intersect(others).Sum(Capped) / groups.Sum(Capped);

        double Capped(long group) => Math.Min(MaxWeight, WeightOf(group));
    }

    public Entry[] Nearest(Wording question)
    {
        var groups = question.Groups;
        lock (_lock)
        {
            var (sums, read) = (ArrayPool<float>.Shared.Rent(_entries.Count), 0);
            Array.Clear(sums, 0, _entries.Count);
            foreach (var group in groups.Where(_lists.ContainsKey).OrderByDescending(WeightOf).TakeWhile(_ => read < MaxRead))
            {
                var (weight, list) = ((float)WeightOf(group), _lists[group]);
                foreach (var slot in CollectionsMarshal.AsSpan(list.Slots))
                    sums[slot] += weight;
                read += list.Count;
            }
            var best = Best(MaxByLetters, slot => sums[slot] * _entries[slot].Scale);
            ArrayPool<float>.Shared.Return(sums);
            return best;
        }
    }

    public Entry[] Nearest(Calibration model, Embedding vector)
    {
        lock (_lock)
            return Best(MaxByVector, slot => _entries[slot].Entry?.VectorOf(model)?.Cosine(vector) ?? 0);
    }

    /// <summary>The next memories without a vector of this model, and about how many have one.</summary>
    public (Entry[] Next, int Done) Unembedded(Calibration model)
    {
        lock (_lock)
        {
            var slot = _embedded.Model == model ? _embedded.Slot : 0;
            while (slot < _entries.Count && (_entries[slot].Entry is not { } entry || entry.VectorOf(model) is not null))
                slot++;
            _embedded = (model, slot);
            return ([.. _entries.Skip(slot).Take(Embedder.BatchSize).Select(one => one.Entry).OfType<Entry>()], slot);
        }
    }

    private static long PlainTermOf(Wording question) => Wording.Hash($"\0={question.Plain}");

    private static long ContentTermOf(Wording question) => question.Groups.Aggregate(1L, (all, group) => all ^ group);

    private static long[] TermsOf(Entry entry)
    {
        var question = new Wording(entry.Question);
        return [PlainTermOf(question), ContentTermOf(question), .. question.Groups];
    }

    private Entry[] Listed(long term)
    {
        lock (_lock)
            return _lists.TryGetValue(term, out var list) && list.Count <= MaxAlike ? [.. list.Slots.Select(slot => _entries[slot].Entry).OfType<Entry>()] : [];
    }

    private double WeightOf(long group) => Math.Log(1 + (_slots.Count + Smoothing) / Math.Max(1, _lists.GetValueOrDefault(group).Count));

    /// <summary>Of those with a score above 0.</summary>
    private Entry[] Best(int count, Func<int, float> scoreOf)
    {
        var (best, floor) = (new PriorityQueue<int, float>(), 0f);
        for (var slot = _entries.Count - 1; slot >= 0; slot--)
            if (scoreOf(slot) is var score && score > floor)
            {
                best.Enqueue(slot, score);
                if (best.Count > count)
                    best.TryDequeue(out _, out floor);
            }
        return [.. best.UnorderedItems.Select(item => _entries[item.Element].Entry!)];
    }

    private void Compact()
    {
        var next = 0;
        var moved = _entries.ConvertAll(one => one.Entry is null ? -1 : _slots[one.Entry.Id] = next++);
        _entries.RemoveAll(one => one.Entry is null);
        foreach (var (slots, _) in _lists.Values)
        {
            slots.RemoveAll(slot => moved[slot] < 0);
            foreach (ref var slot in CollectionsMarshal.AsSpan(slots))
                slot = moved[slot];
        }
        _embedded = default;
    }
}
