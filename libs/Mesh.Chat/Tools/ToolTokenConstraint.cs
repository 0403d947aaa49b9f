using Mesh.Chat.Text;
using Mesh.Contracts.Tokens;
using Mesh.Grammar.Tokens;

namespace Mesh.Chat.Tools;

/// <summary>Free text, until the mark that opens a call is written; from there on the grammar of calls.</summary>
/// <param name="calls">Holds tokens to the grammar, which begins with the mark.</param>
internal sealed class ToolTokenConstraint(TokenSpelling spelling, CallStart start, Func<JsonTokenConstraint> calls) : ITokenConstraint
{
    private JsonTokenConstraint? _call;
    private int _state;

    /// <summary>What <see cref="_call"/> is whenever it is set.</summary>
    private JsonTokenConstraint Calls => field ??= calls();

    public bool Allows(int token)
    {
        if (_call is not null)
            return _call.Allows(token);
        // A token that holds the end of the mark and more must begin a call.
        return Read(token, out _, out var rest) is not { } mark || rest.IsEmpty || Begin(mark).MayStart(rest);
    }

    public ReadOnlySpan<int> Propose() => _call is null ? [] : _call.Propose();

    public ReadOnlySpan<int> Forced() => _call is null ? [] : _call.Forced();

    public void Accept(int token)
    {
        if (_call is not null)
        {
            _call.Accept(token);
            return;
        }
        if (Read(token, out _state, out var rest) is not { } mark)
            return;
        _call = Begin(mark);
        _call.Feed(rest);
    }

    public bool TryCopyTo(ITokenConstraint other)
    {
        if (other is not ToolTokenConstraint copy)
            return false;
        (copy._state, copy._call) = (_state, _call is null ? null : copy.Calls);
        return _call?.TryCopyTo(copy.Calls) ?? true;
    }

    private JsonTokenConstraint Begin(CallStart.Found mark)
    {
        var call = Calls.Restart(int.MaxValue);
        call.Feed(mark.Text);
        return call;
    }

    /// <summary>The mark that ends in this token, and what the token has behind it.</summary>
    private CallStart.Found? Read(int token, out int state, out ReadOnlySpan<byte> rest)
    {
        state = _state;
        for (rest = spelling.Spell(token); !rest.IsEmpty;)
        {
            state = start.Next(state, rest[0]);
            rest = rest[1..];
            if (start.Mark(state) is { } mark)
                return mark;
        }
        return null;
    }
}
