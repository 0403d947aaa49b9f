using Mesh.Learning.Questions;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Networks;

/// <summary>
/// A genome after a sequence of lessons. The same genome and lessons give the same mind, so it is never stored, and a lesson can be taken back exactly.
/// A step's size is that of dual coordinate ascent for ridge regression (Shalev-Shwartz and Zhang 2013): rehearsing a wrong thumb does not make it count more.
/// </summary>
internal sealed class Mind(Genome genome)
{
    /// <summary>Beyond this number, the expert that has been in no lesson for the longest time is dropped.</summary>
    public const int MostExperts = 32;

    /// <summary>Earlier lessons that are stepped on again with each new one.</summary>
    public const int Rehearsals = 6;

    private const int Recent = 32;

    private readonly Network _network = new(genome);
    private readonly Dictionary<string, Head> _heads = [];
    private readonly List<Target[]> _lessons = [];
    private readonly SplitMix _random = new(genome.Salt);

    /// <summary>The memory vector: in how many lessons each of the 512 hashed words was.</summary>
    private readonly float[] _memory = Genome.Floats(genome.Memory).ToArray();

    public int Experts => _heads.Count;

    public static Mind Of(Genome genome, IEnumerable<Example> examples)
    {
        var mind = new Mind(genome);
        foreach (var example in examples)
            mind.Learn(example);
        return mind;
    }

    /// <summary>For each expert the reward that it expects, -1 to 1, and the lessons that this rests on. Both are 0 for an expert that was in no lesson.</summary>
    /// <returns>On how many lessons it knows questions like this one.</returns>
    public float Judge(SparseQuestion question, IReadOnlyList<string> experts, Span<float> rewards, Span<float> evidence)
    {
        _network.Forward(question);
        for (var i = 0; i < experts.Count; i++)
            (rewards[i], evidence[i]) = _heads.TryGetValue(experts[i], out var head) ? (Math.Clamp(_network.Prefer(head.Weights), -1, 1), Evidence(question, head.Words)) : (0, 0);
        return _lessons.Count == 0 ? 0 : Evidence(question, _memory);
    }

    /// <summary>The reward that it expects for the answer of a lesson, -1 to 1.</summary>
    public float Foresee(Example example)
    {
        _network.Forward(SparseQuestion.Of(example.Embedding));
        return Math.Clamp(example.Credits.Sum(c => _heads.TryGetValue(c.Expert, out var head) ? c.Share * _network.Prefer(head.Weights) : 0), -1, 1);
    }

    public byte[] Respond(SparseQuestion question)
    {
        Span<float> response = stackalloc float[Genome.ResponseSize];
        _network.Forward(question);
        _network.Respond(response);
        return Embeddings.Pack(response);
    }

    public void Learn(Example example)
    {
        var question = SparseQuestion.Of(example.Embedding);
        Target[] targets = [.. example.Credits.Select(c => new Target(question, HeadOf(c.Expert), example.Reward, example.Weight * c.Share))];
        Count(question, example.Weight, _memory);
        foreach (var target in targets)
            Count(question, target.Weight, target.Head.Words);
        for (var i = 0; i < Math.Min(Rehearsals, _lessons.Count); i++)
            Fit(_lessons[^(1 + _random.Below(i % 2 == 0 ? _lessons.Count : Math.Min(Recent, _lessons.Count)))]);
        _lessons.Add(targets);
        Fit(targets);
        _network.Forward(question);
        _network.LearnResponse(example.Weight);
    }

    private void Fit(Target[] targets)
    {
        foreach (var target in targets)
        {
            _network.Forward(target.Question);
            var doubt = genome.Penalty / Math.Max(1e-6f, target.Weight);
            var size = (target.Reward - _network.Prefer(target.Head.Weights) - doubt * target.Stepped) / (_network.Backward(target.Head.Weights) + doubt);
            _network.Step(target.Head.Weights, size);
            target.Stepped += size;
        }
    }

    private Head HeadOf(string expert)
    {
        if (!_heads.TryGetValue(expert, out var head))
        {
            if (_heads.Count == MostExperts)
                _heads.Remove(_heads.OrderBy(h => h.Value.LastLesson).ThenBy(h => h.Key, StringComparer.Ordinal).First().Key);
            _heads[expert] = head = new();
            new SplitMix(genome.Salt ^ SplitMix.Hash(expert)).AddNoise(head.Weights, 1 / MathF.Sqrt(Genome.Wide));
        }
        head.LastLesson = _lessons.Count;
        return head;
    }

    /// <summary>A word of a long question says less: it counts in full only up to 16 words.</summary>
    private static void Count(SparseQuestion question, float weight, float[] words)
    {
        for (var i = 0; i < question.Words.Length; i++)
            words[question.Words[i]] += weight * Math.Min(1, 16 * question.Values[i] * question.Values[i]);
    }

    /// <summary>The geometric mean of the counts of the question's words, so that a common word alone does not make a question known.</summary>
    private static float Evidence(SparseQuestion question, float[] words)
    {
        var sum = 0f;
        for (var i = 0; i < question.Words.Length; i++)
            sum += question.Values[i] * question.Values[i] * MathF.Log(1 + Math.Max(0, words[question.Words[i]]));
        return MathF.Exp(sum) - 1;
    }

    private sealed class Head
    {
        public float[] Weights { get; } = new float[Genome.Wide];

        public float[] Words { get; } = new float[Question.Size];

        public int LastLesson { get; set; }
    }

    private sealed record Target(SparseQuestion Question, Head Head, float Reward, float Weight)
    {
        /// <summary>The sum of all steps taken for it: its dual variable.</summary>
        public float Stepped { get; set; }
    }
}
