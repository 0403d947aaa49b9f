using Mesh.Contracts.Experts;

namespace Mesh.Serving.Answers;

/// <summary>One part of an answer that is written in parts.</summary>
/// <param name="question">The piece of the user's message that it answers.</param>
public sealed class WrittenPart(string question)
{
    public string Question { get; } = question;

    /// <summary>Where it begins in the answer's text, in Unicode code points.</summary>
    public int From { get; internal set; }

    /// <summary>Where it ends, likewise. A stop string may have cut the text before that.</summary>
    public int To { get; internal set; }

    /// <summary>The part used up its share of the tokens, so the answer ends with <see cref="Mesh.Ensemble.TokenLoop.FinishReason.Length"/>.</summary>
    internal bool IsCut { get; set; }

    /// <summary>The one that weighed most in it; null before its first token.</summary>
    public ExpertId? Expert => Reason?.Expert;

    internal ChoiceReason? Reason { get; init; }
}
