using System.Collections.Concurrent;
using Mesh.Memory.Matching;
using Mesh.Memory.Vectors;
using Mesh.Memory.Words;

namespace Mesh.Memory;

/// <summary>Finds the memories that answer a message. The words choose a few, and a model decides where the words leave doubt. Safe for concurrent use.</summary>
/// <param name="judge">Null: the words decide alone.</param>
public sealed class MemoryIndex(VectorJudge? judge = null)
{
    private const int MaxHits = 3, MaxDoubtful = 4;

    private readonly ConcurrentDictionary<string, ScopeIndex> _scopes = [];
    private readonly Lock _writing = new();

    /// <summary>An id may be in several scopes. Adding it to a scope again overwrites it.</summary>
    public void Add(string scope, string id, string question, string correction)
    {
        var entry = new Entry(id, question, correction, ScopeIndex.TermsOf(new(question)));
        lock (_writing)
            _scopes.GetOrAdd(scope, _ => new()).Add(entry);
    }

    public void Remove(string scope, string id)
    {
        lock (_writing)
        {
            if (!_scopes.TryGetValue(scope, out var index))
                return;
            index.Remove(id);
            if (index.IsEmpty)
                _scopes.TryRemove(scope, out _);
        }
    }

    /// <summary>The ids of the memories that ask the same as a new one. Nothing is removed.</summary>
    public IReadOnlyList<string> Replaces(string scope, string question, string correction)
    {
        if (!_scopes.TryGetValue(scope, out var index))
            return [];
        var asked = new Wording(question);
        if (index.Alike(ScopeIndex.TermsOf(asked)) is not [_, ..] alike)
            return [];
        var answer = new Wording(correction);
        return [.. alike.Where(old => Replacement.Holds(new(old.Question), new(old.Correction), asked, answer)).Select(old => old.Id).Order(StringComparer.Ordinal)];
    }

    /// <summary>The best memory for each question of a message, and at most three.</summary>
    /// <param name="scopes">Of two memories that both ask the same, that of the earlier scope wins. Within a scope the greater id counts as newer.</param>
    public async ValueTask<IReadOnlyList<MemoryHit>> FindAsync(IReadOnlyList<string> scopes, string message, CancellationToken cancellationToken)
    {
        if (!scopes.Any(_scopes.ContainsKey))
            return [];
        var questions = new List<Candidate[]>();
        foreach (var question in Sentences.Of(message))
        {
            questions.Add(CandidatesFor(scopes, question));
            if (questions is [[{ Hit.Score: 1 }, ..]])
                break;
        }
        var doubtful = questions.SelectMany(all => all.TakeWhile(one => one.Verdict != Verdict.Same)).OrderByDescending(one => one.Verdict).Take(MaxDoubtful).ToList();
        var distances = judge is null || doubtful.Count == 0 ? []
            : await judge.CompareAsync(doubtful.ConvertAll(one => (one.Entry.Question, one.Asked)), doubtful[^1].Verdict == Verdict.Possible, cancellationToken);
        return [.. questions.Select(all => Newest(Array.FindAll(all, IsUsed))).OfType<Candidate>().Select(one => one.Hit)
            .OrderByDescending(hit => hit.Score).DistinctBy(hit => hit.Id).Take(MaxHits)];

        // It may have been deleted while the model worked.
        bool IsUsed(Candidate one) => distances.ElementAtOrDefault(doubtful.IndexOf(one)) is var distance
            && (one.Verdict == Verdict.Possible ? distance == Distance.Near : distance != Distance.Far) && _scopes.GetValueOrDefault(one.Hit.Scope)?.Has(one.Entry) == true;
    }

    /// <summary>The first, unless a newer one says the same sentence with another value. That one was worded too freely to delete the first.</summary>
    private static Candidate? Newest(Candidate[] used) => used is not [var best, ..] ? null : used
        .Where(one => one == best || (one.ScopeRank == best.ScopeRank && one.Entry.Subjects == best.Entry.Subjects
            && Replacement.DiffersInValue(new(best.Entry.Correction), new(one.Entry.Correction), new(best.Entry.Question), new(one.Entry.Question))
            && Comparison.Of(new(best.Entry.Question), new(best.Entry.Correction), new(one.Entry.Question)).Verdict >= Verdict.Likely))
        .MaxBy(one => one.Hit.Id, StringComparer.Ordinal);

    private Candidate[] CandidatesFor(IReadOnlyList<string> scopes, Wording asked)
    {
        var terms = ScopeIndex.TermsOf(asked);
        var all =
            from scope in scopes.Index()
            from entry in _scopes.GetValueOrDefault(scope.Item)?.Nearest(terms) ?? []
            let result = Comparison.Of(new(entry.Question), new(entry.Correction), asked)
            where result.Verdict != Verdict.Different
            select new Candidate(new(scope.Item, entry.Id, result.Score), entry, asked.Text, result.Verdict, scope.Index);
        return [.. all.OrderByDescending(one => one.Verdict).ThenBy(one => one.ScopeRank).ThenByDescending(one => one.Hit.Score)
            .ThenByDescending(one => one.Hit.Id, StringComparer.Ordinal)];
    }

    private sealed record Candidate(MemoryHit Hit, Entry Entry, string Asked, Verdict Verdict, int ScopeRank);
}
