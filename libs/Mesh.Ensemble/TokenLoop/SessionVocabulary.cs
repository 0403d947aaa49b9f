using Mesh.Contracts.Experts;
using Mesh.Contracts.Tokens;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>The tokens that one session may draw. Relatives pad their vocabularies to different sizes, so those are the tokens that all members and the tokenizer have.</summary>
/// <param name="tokenizer">The request's; null: the members alone decide.</param>
internal sealed class SessionVocabulary(IVocabulary? tokenizer)
{
    /// <summary>How llama.cpp's converter names the tokens that it pads with. Older versions give them a text.</summary>
    private const string PaddingName = "[PAD";

    private int _highest;

    /// <summary>Tokens from this id on are neither drawn nor drafted. It only shrinks.</summary>
    public int Size { get; private set; } = tokenizer?.VocabularySize ?? int.MaxValue;

    /// <summary>Whether the expert has every token of the text and its drafts. One that lacks any cannot be asked.</summary>
    public bool IsKnownTo(ModelCard card) => card.VocabularySize > _highest;

    /// <summary>The token is in the text, or in a draft.</summary>
    public void Use(int token) => _highest = Math.Max(_highest, token);

    /// <summary>An expert joins. A joined machine can take away nothing but padding, or it could forbid everyone the token that ends an answer.</summary>
    public void Admit(ModelCard card)
    {
        if (card.VocabularySize < Size && IsKnownTo(card) && (!card.IsJoined || IsPaddingFrom(card.VocabularySize)))
            Size = card.VocabularySize;
    }

    private bool IsPaddingFrom(int first)
    {
        for (var token = first; tokenizer is not null && token < Size; token++)
            if (tokenizer.DecodeWhole([token]) is { Length: > 0 } name && !name.StartsWith(PaddingName, StringComparison.Ordinal))
                return false;
        return true;
    }
}
