using Mesh.Chat.Text;
using Mesh.Contracts.Tokens;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>
/// Free text without the mark that opens a call. A model that wants to call would misspell the mark, write bare JSON or say nothing,
/// so the text must also begin as prose.
/// </summary>
internal sealed class NoCallConstraint(ITokenizer tokenizer, TokenSpelling spelling, CallStart start) : ITokenConstraint
{
    private int _state;
    private bool _hasBegun;

    public bool Allows(int token) => Read(token, out _) && (_hasBegun || (!tokenizer.EndTokens.Contains(token)
        && Visible(token) is not [(byte)'<' or (byte)'{' or (byte)'[' or (byte)'`' or >= TokenSpelling.FirstControl, ..]));

    public ReadOnlySpan<int> Propose() => _hasBegun ? tokenizer.EndTokens.ToArray() : tokenizer.Encode("The");

    public void Accept(int token)
    {
        _ = Read(token, out _state);
        _hasBegun |= !Visible(token).IsEmpty;
    }

    public bool TryCopyTo(ITokenConstraint other)
    {
        if (other is not NoCallConstraint copy)
            return false;
        (copy._state, copy._hasBegun) = (_state, _hasBegun);
        return true;
    }

    private ReadOnlySpan<byte> Visible(int token) => spelling.Spell(token).TrimStart(" \t\r\n"u8);

    /// <returns>False: a mark ends in this token.</returns>
    private bool Read(int token, out int state)
    {
        state = _state;
        foreach (var next in spelling.Spell(token))
            if (start.Mark(state = start.Next(state, next)) is not null)
                return false;
        return true;
    }
}
