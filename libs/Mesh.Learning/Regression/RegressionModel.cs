using Mesh.Learning.Choices;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>
/// A ridge regression for each expert that predicts the reward of its answer, with linear Thompson sampling (Agrawal and Goyal 2013). The same sums give the same
/// beliefs, bit for bit. It does not change, and is safe for concurrent use.
/// </summary>
public sealed class RegressionModel
{
    private const double Penalty = 1;
    private const double NatsPerReward = 6;
    private const double Exploration = 0.5;

    private readonly Dictionary<string, Ridge> _experts;
    private readonly Ridge _all, _unknown = new(new(), Penalty);

    public RegressionModel(Sums sums)
    {
        Sums = sums;
        _all = new(sums.Experts.Values.Aggregate(new ExpertSums(), (all, one) => all.Plus(one)), Penalty);
        _experts = sums.Experts.ToDictionary(e => e.Key, e => new Ridge(e.Value, Penalty));
    }

    public Sums Sums { get; }

    /// <summary>The reward that an expert's answer is expected to get, about -1 to 1.</summary>
    public double Predict(Question question, Candidate expert)
    {
        Span<float> features = stackalloc float[Features.Count];
        Features.Write(question, expert.Prior, features);
        return _experts.GetValueOrDefault(expert.Expert, _unknown).Predict(features);
    }

    /// <summary>One belief for each expert. It allocates nothing.</summary>
    public void Advise(Question question, ReadOnlySpan<Candidate> experts, Span<Belief> beliefs)
    {
        Span<float> features = stackalloc float[Features.Count];
        Features.Write(question, 0, features);
        // Nothing is tried out on questions of a kind that nobody gives feedback on: nothing would be learned from it.
        var known = Math.Max(0, 1 - _all.Variance(features) / _unknown.Variance(features));
        for (var i = 0; i < experts.Length; i++)
        {
            Features.Write(question, experts[i].Prior, features);
            var ridge = _experts.GetValueOrDefault(experts[i].Expert, _unknown);
            beliefs[i] = new((float)(NatsPerReward * ridge.Predict(features)), (float)(NatsPerReward * Exploration * known * Math.Sqrt(ridge.Variance(features))));
        }
    }
}
