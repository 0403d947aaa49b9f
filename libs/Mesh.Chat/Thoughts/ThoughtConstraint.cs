using Mesh.Contracts.Tokens;

namespace Mesh.Chat.Thoughts;

/// <summary>Lets a model think as it likes, and holds the answer behind the thought to a constraint.</summary>
/// <param name="answer">Makes the constraint for at most so many tokens.</param>
internal sealed class ThoughtConstraint(ThoughtReader thoughts, Func<int, ITokenConstraint> answer, int maxTokens) : ITokenConstraint
{
    private readonly ThoughtReader _thoughts = thoughts;
    private ITokenConstraint _answer = answer(maxTokens);
    private int _left = maxTokens;

    public bool Allows(int token) => _thoughts.IsInside || _answer.Allows(token);

    public ReadOnlySpan<int> Propose() => _thoughts.IsInside ? [] : _answer.Propose();

    public ReadOnlySpan<int> Forced() => _thoughts.IsInside ? [] : _answer.Forced();

    public void Accept(int token)
    {
        var (wasInside, isAnswer) = (_thoughts.IsInside, true);
        if (!_thoughts.IsOver)
        {
            isAnswer = !_thoughts.Append(token).IsEmpty;
            _thoughts.Take();
        }
        _left--;
        // What an opening mark looked like until it was whole is forgotten. The token that ends the thought may begin the answer.
        if (wasInside && !_thoughts.IsInside)
        {
            _answer = answer(isAnswer ? _left + 1 : _left);
            if (!isAnswer)
                return;
        }
        if (!_thoughts.IsInside)
            _answer.Accept(token);
    }

    public bool TryCopyTo(ITokenConstraint other)
    {
        if (other is not ThoughtConstraint copy)
            return false;
        _thoughts.CopyPlaceTo(copy._thoughts);
        copy._left = _left;
        return _answer.TryCopyTo(copy._answer);
    }
}
