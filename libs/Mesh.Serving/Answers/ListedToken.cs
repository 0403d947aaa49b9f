using Mesh.Contracts.Servers;
using Mesh.Ensemble.TokenLoop;
using Mesh.Templates;

namespace Mesh.Serving.Answers;

/// <summary>One token as log-probabilities and traces list it.</summary>
public readonly record struct ListedToken(TokenEvent Event, int TextOffset)
{
    /// <summary>Whose token it is. The parts of an answer may be written by different families.</summary>
    internal ITokenizer? Tokenizer { get; init; }

    /// <summary>Set where its source has no ids.</summary>
    internal ServerToken? Spelled { get; init; }

    /// <summary>It adds nothing to the answer's text, or its server gave no figure for it: log-probabilities leave it out.</summary>
    public bool IsThought { get; init; }

    /// <summary>Without one, the event's token is -1.</summary>
    public bool HasId => Spelled is null;

    /// <summary>UTF-8, which may end inside a character.</summary>
    public ReadOnlySpan<byte> Bytes => Spelled is null ? Tokenizer!.Piece(Event.Token) : Spelled.Bytes;

    /// <summary>The most probable tokens at its position.</summary>
    public IEnumerable<ListedToken> Alternatives
    {
        get
        {
            foreach (var other in Event.Top ?? [])
                yield return this with { Event = new(other.Token, other.LogProbability, FinishReason.None) };
            foreach (var other in Spelled?.Top ?? [])
                yield return this with { Event = new(AnswerPiece.NoId, other.LogProbability, FinishReason.None), Spelled = other };
        }
    }
}
