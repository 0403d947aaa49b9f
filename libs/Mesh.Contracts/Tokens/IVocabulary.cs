namespace Mesh.Contracts.Tokens;

/// <summary>A model's tokens as bytes of text. Safe for concurrent use.</summary>
public interface IVocabulary
{
    int VocabularySize { get; }

    /// <summary>Tokens that end a text.</summary>
    IReadOnlySet<int> EndTokens { get; }

    /// <summary>The bytes a token stands for; empty for control tokens. May end inside a character.</summary>
    /// <exception cref="ArgumentOutOfRangeException">No token of this vocabulary.</exception>
    ReadOnlySpan<byte> Piece(int token);

    /// <param name="addSpecial">Add the begin token where the model wants one.</param>
    /// <param name="parseSpecial">Read control tokens written out in the text as such; never for text of users.</param>
    int[] Encode(string text, bool addSpecial = false, bool parseSpecial = false);

    string Decode(ReadOnlySpan<int> tokens);

    /// <summary>As <see cref="Decode"/>, with the names of control tokens.</summary>
    string DecodeWhole(ReadOnlySpan<int> tokens);
}
