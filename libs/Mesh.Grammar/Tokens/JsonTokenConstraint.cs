using Mesh.Contracts.Tokens;
using Mesh.Grammar.Machine;

namespace Mesh.Grammar.Tokens;

/// <summary>
/// Lets only tokens through that keep the text on its way to one of a grammar. It minds the number of tokens that are left: when they become few it
/// lets only those through from which the text can still be ended, a byte a token.
/// </summary>
/// <param name="spelling">For a grammar with control tokens in it.</param>
public sealed class JsonTokenConstraint(IVocabulary tokenizer, Rule grammar, int maxTokens, ITokenSpelling? spelling = null) : ITokenConstraint
{
    private const int MostProposals = 64;

    /// <summary>Work for one token of the text: then no more tokens are looked at. Only a grammar that can be read in very many ways comes near.</summary>
    private const long MostToAllow = 1 << 18, MostToPropose = 1 << 21;

    private readonly JsonMachine _text = new(grammar), _trial = new(grammar);
    private readonly Rule _grammar = grammar;
    private readonly PieceIndex _pieces = PieceIndex.Of(tokenizer);
    private readonly List<int> _proposals = [];
    private int _left = maxTokens;
    private long _work;
    private Spacing _spacing = new();
    private ForcedText? _forced;

    public bool Allows(int token)
    {
        if (_work > MostToAllow && !tokenizer.EndTokens.Contains(token))
            return false;
        var before = _trial.Work;
        var allows = Try(token) is { } distance && IsInTime(distance);
        _work += _trial.Work - before;
        return allows;
    }

    public ReadOnlySpan<int> Forced() => (_forced ??= new(tokenizer, _grammar, spelling)).Behind(_text, _spacing);

    public void Accept(int token)
    {
        _left--;
        _work = 0;
        Feed(Spell(token));
    }

    public bool TryCopyTo(ITokenConstraint other)
    {
        if (other is not JsonTokenConstraint copy)
            return false;
        copy._text.CopyFrom(_text);
        (copy._left, copy._work, copy._spacing) = (_left, _work, _spacing);
        return true;
    }

    /// <summary>Goes back to the start of a text of at most so many tokens.</summary>
    public JsonTokenConstraint Restart(int most)
    {
        _text.Restart(_grammar);
        (_left, _work, _spacing) = (most, 0, new());
        return this;
    }

    /// <summary>Bytes that came with a token from outside the grammar.</summary>
    public void Feed(ReadOnlySpan<byte> bytes)
    {
        foreach (var next in bytes)
        {
            _text.Feed(next);
            _spacing.Read(next);
        }
    }

    /// <summary>Whether the text may go on with these bytes.</summary>
    public bool MayStart(ReadOnlySpan<byte> bytes)
    {
        _trial.CopyFrom(_text);
        foreach (var next in bytes)
            if (!_trial.Feed(next))
                return false;
        return true;
    }

    /// <summary>Those that end the text soonest.</summary>
    public ReadOnlySpan<int> Propose()
    {
        var best = Rule.Endless;
        _proposals.Clear();
        var end = _trial.Work + MostToPropose;
        if (_text.IsComplete)
            _proposals.AddRange(tokenizer.EndTokens);
        for (var first = 0; first < 256 && _proposals.Count < MostProposals; first++)
        {
            _trial.CopyFrom(_text);
            if (!_trial.Feed((byte)first))
                continue;
            var starting = spelling?.Control((byte)first) is { } control ? [control] : _pieces.StartingWith((byte)first);
            foreach (var token in starting)
            {
                if (_trial.Work > end && _proposals.Count > 0)
                    break;
                if (Try(token) is not { } distance || !IsInTime(distance) || distance > best)
                    continue;
                if (distance < best)
                    _proposals.RemoveAll(p => !tokenizer.EndTokens.Contains(p));
                best = distance;
                if (_proposals.Count < MostProposals)
                    _proposals.Add(token);
            }
        }
        return System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_proposals);
    }

    private ReadOnlySpan<byte> Spell(int token) => spelling is null ? tokenizer.Piece(token) : spelling.Spell(token);

    /// <summary>Bytes to the end after this token; null when it may not come.</summary>
    private int? Try(int token)
    {
        if (tokenizer.EndTokens.Contains(token))
            return _text.IsComplete ? -1 : null;
        var piece = Spell(token);
        if (piece.IsEmpty)
            return null;
        return MayStart(piece) ? _trial.Distance : null;
    }

    /// <summary>One token for this, one for the end; nothing can be asked of a text that was too short from the start.</summary>
    private bool IsInTime(int distance) => distance + 2 <= _left || _text.Distance + 1 > _left;
}
