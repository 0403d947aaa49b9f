using System.Buffers;
using System.Runtime.InteropServices;

namespace Mesh.Documents.Search;

/// <summary>
/// BM25 over the <see cref="Terms"/> of texts, and over their words' grams. A gram points to words and not to texts, so the grams cost
/// no more memory than the vocabulary. Any number of threads may score while nothing is added.
/// </summary>
/// <param name="maxTerms">It bounds the memory for tables of ids. Further terms share as many lists by their hash, so none is lost.</param>
public sealed class WordIndex(int maxTerms = 1 << 21)
{
    /// <summary>The usual constants of BM25.</summary>
    private const float K1 = 1.2f, B = 0.75f;

    /// <summary>A posting has the text's number above, and the term's count in these bits.</summary>
    private const int CountBits = 6, MaxCount = (1 << CountBits) - 1;

    /// <summary>Only noise has more. Further words are found by their exact form.</summary>
    private const int MaxGrams = 1 << 20;

    private readonly Dictionary<string, List<int>> _postings = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, List<List<int>>> _wordsOfGram = [];
    private readonly List<int> _lengths = [];
    private List<int>?[]? _shared;
    private long _totalLength;

    public int Count => _lengths.Count;

    /// <summary>An estimate of its memory.</summary>
    public long Bytes => 6 * _totalLength + 200L * (_postings.Count + (_shared?.Length ?? 0));

    /// <summary>The text gets the number <see cref="Count"/>.</summary>
    public void Add(string text)
    {
        var (first, length) = ((Count << CountBits) + 1, 0);
        var byTerm = _postings.GetAlternateLookup<ReadOnlySpan<char>>();
        Terms.Split(text, term =>
        {
            length++;
            if (!byTerm.TryGetValue(term, out var postings))
                postings = _postings.Count < maxTerms ? AddTerm(term.ToString()) : SharedOf(term) ??= new(1);
            if (postings.Count == 0 || postings[^1] < first)
                postings.Add(first);
            else if ((postings[^1] & MaxCount) < MaxCount)
                postings[^1]++;
        });
        _lengths.Add(length);
        _totalLength += length;
    }

    /// <summary>
    /// Fills a score for each text. It is 0 without anything in common, and about 1 for a text that has each term of the question once.
    /// So the scores of two indexes, or of words and vectors, can be compared.
    /// </summary>
    public void Score(string question, Span<float> scores)
    {
        scores.Clear();
        var terms = new HashSet<string>();
        Terms.Split(question, term => terms.Add(term.ToString()));
        var (counts, ideal) = (ArrayPool<int>.Shared.Rent(Count), 0f);
        counts.AsSpan().Clear();
        foreach (var term in terms)
        {
            var exact = _postings.GetValueOrDefault(term) ?? (_shared is null ? null : SharedOf(term));
            ideal += AddScores(exact is null ? [] : [exact], 1, counts, scores);
            // A word's grams say the same several times, so they share their weight.
            ulong[] grams = [.. Terms.GramsOf(term).Distinct()];
            var weight = 1 / MathF.Sqrt(grams.Length);
            foreach (var gram in grams)
                ideal += AddScores(CollectionsMarshal.AsSpan(_wordsOfGram.GetValueOrDefault(gram)), weight, counts, scores);
        }
        ArrayPool<int>.Shared.Return(counts);
        foreach (ref var score in scores)
            score /= Math.Max(ideal, float.Epsilon);
    }

    private ref List<int>? SharedOf(ReadOnlySpan<char> term) =>
        ref (_shared ??= new List<int>?[maxTerms])[(uint)string.GetHashCode(term) % maxTerms];

    private List<int> AddTerm(string term)
    {
        var postings = _postings[term] = new(1);
        foreach (var gram in _wordsOfGram.Count < MaxGrams ? Terms.GramsOf(term).Distinct() : [])
            (CollectionsMarshal.GetValueRefOrAddDefault(_wordsOfGram, gram, out _) ??= new(1)).Add(postings);
        return postings;
    }

    /// <summary>Scores several words as one term.</summary>
    /// <param name="counts">Zeros, before and afterwards.</param>
    /// <returns>What a text of average length gets for having it once.</returns>
    private float AddScores(ReadOnlySpan<List<int>> words, float weight, int[] counts, Span<float> scores)
    {
        var texts = 0;
        foreach (var word in words)
            foreach (var posting in CollectionsMarshal.AsSpan(word))
            {
                ref var count = ref counts[posting >> CountBits];
                texts += count == 0 ? 1 : 0;
                count += posting & MaxCount;
            }
        weight *= MathF.Log(1 + (Count - texts + 0.5f) / (texts + 0.5f));
        var lengths = CollectionsMarshal.AsSpan(_lengths);
        var perTerm = K1 * B * Count / Math.Max(1, _totalLength);
        foreach (var word in words)
            foreach (var posting in CollectionsMarshal.AsSpan(word))
            {
                var text = posting >> CountBits;
                scores[text] += weight * (K1 + 1) * counts[text] / (counts[text] + K1 * (1 - B) + perTerm * lengths[text]);
                counts[text] = 0;
            }
        return weight;
    }
}
