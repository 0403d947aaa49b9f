using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>The regression over lessons in memory, for simulations. Not safe for concurrent use.</summary>
public sealed class RegressionLearner : ILearner
{
    private readonly List<Lesson> _lessons = [];
    private (Sums Sums, double[] Weights) _summed = (Sums.Empty, []);
    private RegressionModel? _model;

    public ValueTask<Advice> AdviseAsync(Question question, IReadOnlyList<Candidate> experts, CancellationToken cancellationToken)
    {
        var beliefs = new Belief[experts.Count];
        (_model ??= Fit()).Advise(question, [.. experts], beliefs);
        return new(new Advice(beliefs));
    }

    public ValueTask LearnAsync(Lesson lesson, CancellationToken cancellationToken)
    {
        Remove(lesson.Replaces);
        _lessons.Add(lesson);
        return default;
    }

    public ValueTask ForgetAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken)
    {
        Remove(kept => lessons.Any(kept.Replaces));
        return default;
    }

    private void Remove(Predicate<Lesson> isGone)
    {
        if (_lessons.RemoveAll(isGone) > 0)
            _summed = (Sums.Empty, []);
        _model = null;
    }

    /// <summary>Sums are exact. So while the older lessons keep their weights, adding the new ones gives the same as summing all again.</summary>
    private RegressionModel Fit()
    {
        var weights = LessonWeights.Of(_lessons);
        var (sums, from) = weights.AsSpan().StartsWith(_summed.Weights) ? (_summed.Sums, _summed.Weights.Length) : (Sums.Empty, 0);
        _summed = (sums.Plus(Sums.Of(_lessons[from..], weights[from..])), weights);
        return new(_summed.Sums, _lessons, weights);
    }
}
