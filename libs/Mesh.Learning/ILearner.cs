using System.Text.Json.Serialization;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning;

/// <summary>What turns feedback into a preference for experts.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LearningMethod>))]
public enum LearningMethod
{
    /// <summary>Feedback is kept and changes nothing.</summary>
    [JsonStringEnumMemberName("off")]
    Off,
    /// <summary>A ridge regression for each expert.</summary>
    [JsonStringEnumMemberName("regression")]
    Regression,
    /// <summary>The feedback on the most similar questions.</summary>
    [JsonStringEnumMemberName("memories")]
    Memories,
    /// <summary>A few of many evolving agents.</summary>
    [JsonStringEnumMemberName("swarm")]
    Swarm,
    /// <summary>Agents and memories together.</summary>
    [JsonStringEnumMemberName("swarm_memories")]
    SwarmMemories,
}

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

/// <param name="Beliefs">One for each expert that was asked about, in their order.</param>
/// <param name="Note">What the learner wants back with the lesson, as <see cref="Decision.Note"/>; at most 1,024 characters.</param>
public sealed record Advice(IReadOnlyList<Belief> Beliefs, string? Note = null);
