using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>The regression over lessons in memory, for simulations. Not safe for concurrent use.</summary>
public sealed class RegressionLearner : ILearner
{
    private readonly List<Lesson> _lessons = [];
    private RegressionModel? _model;

    public ValueTask<Advice> AdviseAsync(Question question, IReadOnlyList<Candidate> experts, CancellationToken cancellationToken)
    {
        var beliefs = new Belief[experts.Count];
        (_model ??= new(Sums.Of(_lessons))).Advise(question, [.. experts], beliefs);
        return new(new Advice(beliefs));
    }

    public ValueTask LearnAsync(Lesson lesson, CancellationToken cancellationToken)
    {
        _lessons.RemoveAll(lesson.Replaces);
        _lessons.Add(lesson);
        _model = null;
        return default;
    }

    public ValueTask ForgetAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken)
    {
        _lessons.RemoveAll(kept => lessons.Any(kept.Replaces));
        _model = null;
        return default;
    }
}
