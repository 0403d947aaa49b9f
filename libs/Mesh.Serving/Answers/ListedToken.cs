using Mesh.Ensemble.TokenLoop;
using Mesh.Templates;

namespace Mesh.Serving.Answers;

/// <summary>One token as log-probabilities and traces list it.</summary>
public readonly record struct ListedToken(TokenEvent Event, int TextOffset)
{
    /// <summary>Whose token it is. The parts of an answer may be written by different families.</summary>
    public required ITokenizer Tokenizer { get; init; }

    /// <summary>It adds nothing to the answer's text: log-probabilities leave it out.</summary>
    public bool IsThought { get; init; }
}
