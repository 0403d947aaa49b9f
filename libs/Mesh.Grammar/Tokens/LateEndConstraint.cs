using Mesh.Contracts.Tokens;

namespace Mesh.Grammar.Tokens;

/// <summary>Free text that does not end by itself before it has so many tokens.</summary>
public sealed class LateEndConstraint(IVocabulary tokenizer, int least) : ITokenConstraint
{
    private int _made;

    public bool Allows(int token) => _made >= least || !tokenizer.EndTokens.Contains(token);

    /// <summary>Asked when the experts are sure of the end: a new line is what comes most often where a text goes on all the same.</summary>
    public ReadOnlySpan<int> Propose() => tokenizer.Encode("\n");

    public void Accept(int token) => _made++;

    public bool TryCopyTo(ITokenConstraint other)
    {
        if (other is not LateEndConstraint copy)
            return false;
        copy._made = _made;
        return true;
    }
}
