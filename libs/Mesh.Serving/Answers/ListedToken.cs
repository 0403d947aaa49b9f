using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Servers;
using Mesh.Templates;

namespace Mesh.Serving.Answers;

/// <summary>One token as log-probabilities and traces list it.</summary>
public readonly record struct ListedToken(TokenEvent Event, int TextOffset)
{
    /// <summary>Whose token it is. The parts of an answer may be written by different families.</summary>
    public required ITokenizer Tokenizer { get; init; }

    /// <summary>It adds nothing to the answer's text, or its server gave no figure for it: log-probabilities leave it out.</summary>
    public bool IsThought { get; init; }

    /// <summary>False for a piece from another server.</summary>
    public bool HasId => Tokenizer is not PieceList;
}
