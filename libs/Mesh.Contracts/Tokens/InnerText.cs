using System.Text;

namespace Mesh.Contracts.Tokens;

public static class InnerText
{
    /// <summary>The tokens of a text that follows other tokens: without the space that SentencePiece puts before every text.</summary>
    public static int[] EncodeInside(this IVocabulary tokenizer, string text)
    {
        var (tokens, length) = (tokenizer.Encode(text), Encoding.UTF8.GetByteCount(text));
        if (tokens.Sum(token => tokenizer.Piece(token).Length) <= length)
            return tokens;
        // The space then goes before a character that merges with nothing, and both are cut off.
        tokens = tokenizer.Encode("\u0001" + text);
        var from = tokens.Length;
        while (from > 0 && (length -= tokenizer.Piece(tokens[from - 1]).Length) >= 0)
            from--;
        return tokens[from..];
    }
}
