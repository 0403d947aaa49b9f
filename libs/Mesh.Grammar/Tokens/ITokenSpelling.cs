namespace Mesh.Grammar.Tokens;

/// <summary>The bytes of tokens for a grammar that has control tokens in it. Each of those is one byte that no UTF-8 text has.</summary>
public interface ITokenSpelling
{
    ReadOnlySpan<byte> Spell(int token);

    /// <summary>The control token of that byte; null for a byte of text.</summary>
    int? Control(byte value);
}
