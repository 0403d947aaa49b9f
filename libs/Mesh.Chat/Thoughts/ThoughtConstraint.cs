using Mesh.Contracts.Tokens;

namespace Mesh.Chat.Thoughts;

/// <summary>Lets a model think as it likes, and holds the answer behind the thought to a constraint.</summary>
/// <param name="answer">Makes the constraint for at most so many tokens.</param>
internal sealed class ThoughtConstraint(ThoughtReader thoughts, Func<int, ITokenConstraint> answer, int maxTokens) : ITokenConstraint
{
    private ITokenConstraint _answer = answer(maxTokens);
    private int _left = maxTokens;

    public bool Allows(int token) => thoughts.IsInside || _answer.Allows(token);

    public ReadOnlySpan<int> Propose() => thoughts.IsInside ? [] : _answer.Propose();

    public void Accept(int token)
    {
        var (wasInside, isAnswer) = (thoughts.IsInside, true);
        if (!thoughts.IsOver)
        {
            isAnswer = !thoughts.Append(token).IsEmpty;
            thoughts.Take();
        }
        _left--;
        // What an opening mark looked like until it was whole is forgotten. The token that ends the thought may begin the answer.
        if (wasInside && !thoughts.IsInside)
        {
            _answer = answer(isAnswer ? _left + 1 : _left);
            if (!isAnswer)
                return;
        }
        if (!thoughts.IsInside)
            _answer.Accept(token);
    }
}
