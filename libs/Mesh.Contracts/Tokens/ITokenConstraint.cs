namespace Mesh.Contracts.Tokens;

/// <summary>
/// Which tokens may come next: a grammar over the text so far. Stateful, for one completion, used by one thread at a time. It also decides when the text
/// may end, by allowing the end tokens.
/// </summary>
public interface ITokenConstraint
{
    /// <summary>Whether <paramref name="token"/> may come next. Asked of every listed candidate, so it should be quick.</summary>
    bool Allows(int token);

    /// <summary>Asked only when no token that an expert lists may come next, or only lowered ones: some that may, of the whole vocabulary.</summary>
    ReadOnlySpan<int> Propose();

    /// <summary>The tokens that probably come next because their text must, such as a key of a schema. They are a guess, valid until the next call.</summary>
    ReadOnlySpan<int> Forced() => [];

    /// <summary><paramref name="token"/> was chosen.</summary>
    void Accept(int token);

    /// <summary>
    /// Makes <paramref name="other"/>, which was made for the same answer in the same way, equal to this one: a way back from guessed tokens.
    /// It allocates nothing once the other has held such a state.
    /// </summary>
    /// <returns>False: this kind cannot be copied, and the other is of no more use.</returns>
    bool TryCopyTo(ITokenConstraint other) => false;
}

/// <summary>A constraint that allows no token at all, not even an end token.</summary>
public sealed class ConstraintException() : Exception("The constraint on the output allows no token here.");
