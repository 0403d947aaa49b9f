using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Guesses the keys and punctuation that a constraint forces. They are only drafts: a model that splits them otherwise must get its own tokens.
/// </summary>
/// <param name="newConstraint">It is not asked before the first guess, so an answer without drafts pays nothing.</param>
internal sealed class ForcedDrafts(Func<ITokenConstraint?>? newConstraint)
{
    /// <summary>Of a key with its punctuation.</summary>
    public const int UsualTokens = 5;

    /// <summary>The first token may begin with other white space, and the last one may merge with the value behind it.</summary>
    private const int First = 0, Middle = 1, Last = 2;

    private ITokenConstraint? _constraint;
    private int _followed, _newest;

    public static (double Chance, double Tries)[] Priors { get; } = [(0.7, 3), (0.9, 6), (0.75, 3)];

    /// <summary>False once the text is known to be free.</summary>
    public bool IsPossible { get; private set; } = newConstraint is not null;

    public void Guess(SessionText text, int limit, ChanceGuess guess)
    {
        // It begins again where tokens were taken back.
        if (_constraint is null || text.Answered < _followed || (_followed > 0 && text.Answer(_followed - 1) != _newest))
            (_constraint, _followed) = (newConstraint!(), 0);
        IsPossible = _constraint is not null;
        if (_constraint is null)
            return;
        while (_followed < text.Answered)
            _constraint.Accept(_newest = text.Answer(_followed++));
        var tokens = _constraint.Forced();
        for (var i = 0; i < Math.Min(Math.Min(limit, StepLimits.Drafts), tokens.Length) && (uint)tokens[i] < text.Vocabulary.Size; i++)
            guess.Add(tokens[i], i == tokens.Length - 1 ? Last : i == 0 ? First : Middle);
    }
}
