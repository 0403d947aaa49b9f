using Mesh.Learning.Choices;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>
/// A ridge regression for each expert that predicts the reward of its answer, with linear Thompson sampling (Agrawal and Goyal 2013). The gate is mostly right and
/// thumbs are noisy, so a prediction only settles close calls. It overrules the gate where an expert is liked or disliked beyond doubt. The same sums give the same beliefs,
/// bit for bit. It does not change, and is safe for concurrent use.
/// </summary>
public sealed class RegressionModel
{
    private const double Penalty = 6;
    private const double NatsPerReward = 2;

    /// <summary>Nats more for each unit of reward that an expert lies below its baseline by more than one standard deviation.</summary>
    private const double NatsPerDislike = 16;

    /// <summary>The same above the baseline. It is less: an expert that is liked leads already, and a large bonus would spill over to similar questions.</summary>
    private const double NatsPerLike = 4;

    /// <summary>The spread of an expert without lessons, in nats. More costs more wrong answers than it finds right ones.</summary>
    private const double Exploration = 0.15;

    /// <summary>A baseline begins with so many lessons of reward 0.</summary>
    private const double NeutralLessons = 3;

    private readonly Dictionary<string, Fit> _experts;
    private readonly Ridge _all;
    private readonly Fit _unknown;

    public RegressionModel(Sums sums)
    {
        Sums = sums;
        var all = sums.Experts.Values.Aggregate(new ExpertSums(), (sum, one) => sum.Plus(one));
        (_all, _unknown) = (new(all, Penalty), FitOf(new(), all));
        _experts = sums.Experts.ToDictionary(e => e.Key, e => FitOf(e.Value, all.Minus(e.Value)));
    }

    public Sums Sums { get; }

    /// <summary>The reward that an expert's answer is expected to get, about -1 to 1.</summary>
    public double Predict(Question question, Candidate expert)
    {
        Span<float> features = stackalloc float[Features.Count];
        Features.Write(question, expert.Prior, features);
        return _experts.GetValueOrDefault(expert.Expert, _unknown).Ridge.Predict(features);
    }

    /// <summary>One belief for each expert. It allocates nothing.</summary>
    public void Advise(Question question, ReadOnlySpan<Candidate> experts, Span<Belief> beliefs)
    {
        Span<float> features = stackalloc float[Features.Count];
        Features.Write(question, 0, features);
        // 0 to 1: how much feedback there is on such questions. It is squared, so that a few thumbs, or thumbs on another kind of question, move next to nothing.
        var known = Math.Pow(Math.Max(0, 1 - _all.Variance(features) / _unknown.Ridge.Variance(features)), 2);
        for (var i = 0; i < experts.Length; i++)
        {
            Features.Write(question, experts[i].Prior, features);
            var (ridge, baseline) = _experts.GetValueOrDefault(experts[i].Expert, _unknown);
            var (advantage, variance) = (ridge.Predict(features) - baseline, ridge.Variance(features));
            var sure = NatsPerDislike * Math.Min(0, advantage + Math.Sqrt(variance)) + NatsPerLike * Math.Max(0, advantage - Math.Sqrt(variance));
            var doubt = Math.Sqrt(variance * Penalty / SquaredLength(features));
            beliefs[i] = known == 0 ? default : new((float)(known * (NatsPerReward * advantage + sure)), (float)(known * Exploration * doubt));
        }
    }

    /// <summary>
    /// The baseline is the other experts' mean reward where that is below 0. Where people give only thumbs down, it comes to -1, and the thumbs say nothing
    /// against the expert that answers most. It is never above 0, or an untried expert would push aside one that is merely right less often than the rest.
    /// </summary>
    private static Fit FitOf(ExpertSums own, ExpertSums others)
    {
        var baseline = Math.Clamp(others.B(0) / Features.Constant / (Math.Max(0, others.Weight) + NeutralLessons), -1, 0);
        Span<double> centre = stackalloc double[Features.Count];
        centre[0] = baseline / Features.Constant;
        return new(new(own, Penalty, centre), baseline);
    }

    private static double SquaredLength(ReadOnlySpan<float> features)
    {
        var sum = 0.0;
        foreach (var feature in features)
            sum += feature * feature;
        return sum;
    }

    /// <param name="Baseline">The reward that it predicts where it has no feedback.</param>
    private sealed record Fit(Ridge Ridge, double Baseline);
}
