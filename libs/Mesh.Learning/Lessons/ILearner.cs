using Mesh.Learning.Choices;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Lessons;

/// <summary>Learns from feedback which experts to prefer for a question.</summary>
public interface ILearner
{
    /// <summary>A learner that has had no lesson is neutral: every belief is the default.</summary>
    ValueTask<Advice> AdviseAsync(Question question, IReadOnlyList<Candidate> experts, CancellationToken cancellationToken);

    /// <summary>A lesson that it has had before changes nothing.</summary>
    ValueTask LearnAsync(Lesson lesson, CancellationToken cancellationToken);

    /// <summary>Removes what it keeps of these lessons. Those that it does not know are passed over.</summary>
    ValueTask ForgetAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken);
}
