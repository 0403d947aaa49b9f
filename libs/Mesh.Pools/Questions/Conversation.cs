using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;

namespace Mesh.Pools.Questions;

/// <summary>What the gate is given of a request.</summary>
/// <param name="Message">The last thing that the user said.</param>
/// <param name="Earlier">What the user said before that, oldest first.</param>
public sealed record Conversation(string Message, IEnumerable<string> Earlier)
{
    /// <summary>The message may be answered in parts.</summary>
    public bool MaySplit { get; init; }

    /// <summary>A memory in the prompt has the answer. The reader writes it, because a specialist would give its trained answer instead.</summary>
    public bool HasMemory { get; init; }

    /// <summary>Whether an expert may answer that is not among the request's own.</summary>
    public Func<ExpertId, bool> Reaches { get; init; } = static _ => false;

    /// <summary>For a specialist of the default ensemble, gives that ensemble's leader. For any other expert it gives null.</summary>
    public Func<ExpertId, ExpertId?> LeaderOver { get; init; } = _ => null;
}

/// <summary>One question of a message, and who answers it.</summary>
/// <param name="Experts">Those to lease for it, the best first; null where the request's own answer.</param>
public sealed record QuestionPart(string Text, QuestionScores Scores, IReadOnlyList<string>? Experts);

/// <summary>What the gate made of a conversation.</summary>
/// <param name="Parts">In the order of the message. Empty where it was not read, as when there is no choice.</param>
/// <param name="Readers">The replicas that were given the text.</param>
public sealed record Reading(IReadOnlyList<QuestionPart> Parts, IReadOnlyList<ExpertPeer> Readers)
{
    public static Reading None { get; } = new([], []);
}
