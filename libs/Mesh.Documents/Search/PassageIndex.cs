using Mesh.Contracts.Documents;

namespace Mesh.Documents.Search;

/// <summary>Ranks passages by their words, and by their vectors where they have some. It keeps no text. For one thread at a time.</summary>
public sealed class PassageIndex
{
    /// <summary>A passage with this share of a question's words gets 0.5.</summary>
    private const float HalfScore = 0.25f;

    private readonly WordIndex _words = new();
    private readonly List<PackedVector> _vectors = [];

    public int Count => _words.Count;

    /// <summary>An estimate of its memory.</summary>
    public long Bytes => _words.Bytes + _vectors.Sum(vector => 40L + (vector.Values?.Length ?? 0));

    /// <summary>The places of the passages that have something in common with the question, the best first.</summary>
    public static int[] Rank(IReadOnlyList<Passage> passages, string question)
    {
        var index = new PassageIndex();
        foreach (var passage in passages)
            index.Add("", passage);
        var scores = index.Score(question, []);
        return [.. Enumerable.Range(0, scores.Length).Where(place => scores[place] > 0).OrderByDescending(place => scores[place])];
    }

    /// <summary>What is searched of a passage. Its file and its heading often name a subject that its text only points to.</summary>
    public static string TextOf(string fileName, Passage passage) => $"{Path.ChangeExtension(fileName, null)}\n{passage.Heading}\n{passage.Text}";

    /// <summary>The passage gets the place <see cref="Count"/>.</summary>
    public void Add(string fileName, Passage passage)
    {
        _words.Add(TextOf(fileName, passage));
        _vectors.Add(default);
    }

    /// <param name="vector">The default: it has none.</param>
    public void SetVector(int place, PackedVector vector) => _vectors[place] = vector;

    /// <summary>A score from 0 to 1 for each passage.</summary>
    /// <param name="vector">Of the question. Empty: only words count.</param>
    public float[] Score(string question, float[] vector)
    {
        var scores = new float[Count];
        _words.Score(question, scores);
        if (vector.Length > 0)
            AddSimilarities(PackedVector.Of([vector]), scores);
        foreach (ref var score in scores.AsSpan())
            score /= score + HalfScore;
        return scores;
    }

    /// <summary>
    /// Scores are added and not ranks, so that a question in another language is not outvoted by the chance matches of its words.
    /// Each model has its own cosine for unrelated texts, so the mean counts as nothing.
    /// </summary>
    private void AddSimilarities(PackedVector question, float[] scores)
    {
        var (cosines, sum, count) = (new float[Count], 0.0, 0);
        for (var place = 0; place < cosines.Length; place++)
            if (float.IsFinite(cosines[place] = question.CosineTo(_vectors[place])))
                (sum, count) = (sum + cosines[place], count + 1);
        // One unrelated text is counted in, or a collection of one passage could never be found.
        var mean = (float)(sum / (count + 1));
        for (var place = 0; place < cosines.Length; place++)
            if (cosines[place] > mean)
                scores[place] += (cosines[place] - mean) / (1 - mean);
    }
}
