using System.Buffers;
using System.Runtime.InteropServices;
using Mesh.Memory.Matching;
using Mesh.Memory.Words;

namespace Mesh.Memory;

/// <param name="Terms">The hashes under which it is listed.</param>
internal sealed record Entry(string Id, string Question, string Correction, long[] Terms)
{
    public long Subjects => Terms[1];
}

/// <summary>The inverted index of one scope. Its results do not depend on the order in which memories came. Safe for concurrent use.</summary>
internal sealed class ScopeIndex
{
    private const int MaxCandidates = 24;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _slots = [];
    private readonly Dictionary<long, List<int>> _lists = [];
    private readonly List<Entry?> _entries = [];
    private readonly Stack<int> _free = [];

    /// <summary>Of each slot. A shorter question wins a tie, and then the hash of the id decides.</summary>
    private readonly List<uint> _tieBreaks = [];

    public bool IsEmpty => _slots.Count == 0;

    /// <summary>The whole question, its subjects together, and then its words.</summary>
    public static long[] TermsOf(Wording question) =>
    [
        Hash($"={question.Plain}"),
        Hash($"@{string.Join(' ', question.Subjects.Select(at => question[at].Key).Order(StringComparer.Ordinal))}"),
        .. question.Strong.Length > Comparison.MaxWords ? [] : question.Strong.Select(at => Hash($" {question[at].Key}")).Distinct(),
    ];

    public void Add(Entry entry)
    {
        lock (_lock)
        {
            Remove(entry.Id);
            if (!_free.TryPop(out var slot))
            {
                slot = _entries.Count;
                _entries.Add(null);
                _tieBreaks.Add(0);
            }
            (_slots[entry.Id], _entries[slot], _tieBreaks[slot]) = (slot, entry, (uint)(byte.MaxValue - entry.Terms.Length) << 24 | (uint)Hash(entry.Id) & 0xFFFFFF);
            foreach (var term in entry.Terms)
                (CollectionsMarshal.GetValueRefOrAddDefault(_lists, term, out _) ??= new(1)).Add(slot);
        }
    }

    public void Remove(string id)
    {
        lock (_lock)
        {
            if (!_slots.Remove(id, out var slot))
                return;
            foreach (var term in _entries[slot]!.Terms)
            {
                var list = _lists[term];
                list[list.IndexOf(slot)] = list[^1];
                list.RemoveAt(list.Count - 1);
                if (list.Count == 0)
                    _lists.Remove(term);
            }
            _entries[slot] = null;
            _free.Push(slot);
        }
    }

    public bool Has(Entry entry)
    {
        lock (_lock)
            return _slots.TryGetValue(entry.Id, out var slot) && _entries[slot] is { } now && (now.Question, now.Correction) == (entry.Question, entry.Correction);
    }

    /// <summary>Those with the same question, and those with the same subjects unless they are too many to compare in an import.</summary>
    public Entry[] Alike(long[] terms)
    {
        lock (_lock)
            return [.. ListOf(terms[0]).Union(ListOf(terms[1]) is { Count: <= MaxCandidates } few ? few : []).Select(slot => _entries[slot]!)];
    }

    /// <summary>Those that share the most terms. A rare term counts more.</summary>
    public Entry[] Nearest(long[] terms)
    {
        lock (_lock)
        {
            if (!Array.Exists(terms, _lists.ContainsKey))
                return [];
            var rented = ArrayPool<int>.Shared.Rent(_entries.Count);
            var sums = rented.AsSpan(0, _entries.Count);
            sums.Clear();
            foreach (var list in terms.Select(ListOf).Where(list => list.Count > 0))
            {
                var weight = 1 + int.Log2(_slots.Count / list.Count);
                foreach (var slot in CollectionsMarshal.AsSpan(list))
                    sums[slot] += weight;
            }
            var best = Best(sums);
            ArrayPool<int>.Shared.Return(rented);
            return best;
        }
    }

    /// <summary>FNV-1a, which is the same in every process. A collision only adds a candidate.</summary>
    private static long Hash(string text)
    {
        var hash = 0xCBF29CE484222325;
        foreach (var letter in text)
            hash = (hash ^ letter) * 0x100000001B3;
        return (long)hash;
    }

    private List<int> ListOf(long term) => _lists.GetValueOrDefault(term) ?? [];

    private Entry[] Best(ReadOnlySpan<int> sums)
    {
        var (best, floor) = (new PriorityQueue<int, long>(), (long)uint.MaxValue);
        for (var slot = 0; slot < sums.Length; slot++)
            if (((long)sums[slot] << 32 | _tieBreaks[slot]) is var rank && rank > floor)
            {
                best.Enqueue(slot, rank);
                if (best.Count > MaxCandidates)
                    best.TryDequeue(out _, out floor);
            }
        return [.. best.UnorderedItems.Select(item => _entries[item.Element]!)];
    }
}
