using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Serving.Answers;

/// <summary>One part of an answer that is written in parts.</summary>
/// <param name="question">The piece of the user's message that it answers.</param>
public sealed class WrittenPart(string question) : IChoiceObserver
{
    private readonly Dictionary<ExpertId, double> _weights = [];

    public string Question { get; } = question;

    /// <summary>Where it begins in the answer's text, in Unicode code points.</summary>
    public int From { get; internal set; }

    /// <summary>Where it ends, likewise. A stop string may have cut the text before that.</summary>
    public int To { get; internal set; }

    /// <summary>The part used up its share of the tokens, so the answer ends with <see cref="FinishReason.Length"/>.</summary>
    internal bool IsCut { get; set; }

    /// <summary>The one that weighed most in it; null before its first token.</summary>
    public ExpertId? Expert => _weights.Count == 0 ? null : _weights.MaxBy(weight => weight.Value).Key;

    void IGenerationObserver.OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens) => _weights[expert] = _weights.GetValueOrDefault(expert) + weight * tokens;
}
