using Mesh.Memory.Matching;
using Mesh.Memory.Vectors;
using Mesh.Memory.Words;

namespace Mesh.Memory;

/// <summary>The memories that may answer one question, and the choice among them.</summary>
internal sealed class QuestionSearch
{
    /// <summary>Of each scope. It bounds what the model must read while a request waits.</summary>
    private const int MaxCompared = 3;

    /// <summary>A memory of a later scope must score so much more to win.</summary>
    private const double ScopeLead = 0.15;

    private readonly (string Name, ScopeIndex Index)[] _scopes;
    private readonly List<Candidate> _candidates = [];

    public QuestionSearch((string Name, ScopeIndex Index)[] scopes, Wording asked)
    {
        (_scopes, Asked) = (scopes, asked);
        foreach (var (rank, (_, index)) in scopes.Index())
        {
            _candidates.AddRange(index.Same(asked).Select(entry => Compare(rank, entry, asked)));
            Consider(rank, index.Nearest(asked), one => one.Comparison.IsSame ? 2 : one.Comparison.Letters);
        }
        // Only a memory that could beat the very same question is worth a model's time.
        if (_candidates.Find(one => one.Comparison.IsSame) is { } same)
            _candidates.RemoveAll(one => !one.Comparison.IsSame && one.Rank >= same.Rank && !one.Updates(same));
    }

    public Wording Asked { get; }

    public bool HasSame => _candidates.Exists(one => one.Comparison.IsSame);

    public bool NeedsModel => Asked.IsComparable && (!HasSame || Texts.Any());

    /// <summary>Those whose vectors <see cref="Choose"/> needs.</summary>
    public IEnumerable<string> Texts => _candidates.SelectMany(one => one.Comparison.Texts);

    /// <summary>Adds the memories whose vectors are nearest, and hands over the vectors that the index has.</summary>
    public void AddNearest(Meanings meanings)
    {
        var (model, vector) = (meanings.Calibration, meanings[Asked.Text]);
        for (var rank = 0; rank < _scopes.Length && !HasSame; rank++)
            Consider(rank, _scopes[rank].Index.Nearest(model, vector), one => one.Entry.VectorOf(model)?.Cosine(vector) ?? 0);
        foreach (var one in _candidates)
            if (one.Entry.VectorOf(model) is { } known)
                meanings[one.Entry.Question] = known;
    }

    public MemoryHit? Choose(Meanings? meanings)
    {
        // A memory may have been deleted while the model worked.
        var passed = _candidates.Where(one => _scopes[one.Rank].Index.Has(one.Entry)).Select(one => (Memory: one, Score: one.Comparison.ScoreBy(meanings)))
            .Where(one => one.Score is not null).OrderByDescending(one => one.Memory.Entry.Id, StringComparer.Ordinal).ToList();
        if (passed.Count == 0)
            return null;
        var best = passed.MaxBy(one => (one.Score - ScopeLead * one.Memory.Rank, one.Memory.Comparison.IsSame)).Memory;
        var (chosen, score) = passed.OrderBy(one => one.Memory.Rank).First(one => one.Memory == best || one.Memory.Updates(best));
        return new(_scopes[chosen.Rank].Name, chosen.Entry.Id, score!.Value);
    }

    private void Consider(int rank, Entry[] entries, Func<Candidate, double> nearness) => _candidates.AddRange([.. (
        from entry in entries.Except(_candidates.Select(one => one.Entry))
        let known = new Wording(entry.Question)
        where known.IsComparable
        let one = Compare(rank, entry, known)
        where Vetoes.Of(known, Asked, one.Comparison.Difference) == Veto.None
        orderby nearness(one) descending
        select one).Take(MaxCompared)]);

    private Candidate Compare(int rank, Entry entry, Wording known)
    {
        var answer = new Wording(entry.Correction);
        return new(rank, entry, new(known, answer, Asked, new(known, answer, Asked), _scopes[rank].Index.SharedLetters(known, answer, Asked)));
    }

    private sealed record Candidate(int Rank, Entry Entry, Comparison Comparison)
    {
        public bool Updates(Candidate old) => (Rank < old.Rank || (Rank == old.Rank && string.CompareOrdinal(Entry.Id, old.Entry.Id) > 0))
            && Replacement.Updates(old.Comparison.Known, old.Comparison.Answer, Comparison.Known, Comparison.Answer);
    }
}
