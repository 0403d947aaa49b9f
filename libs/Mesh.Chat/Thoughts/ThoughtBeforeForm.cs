using Mesh.Chat.Text;
using Mesh.Contracts.Tokens;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;
using Mesh.Grammar.Tokens;
using Mesh.Templates;

namespace Mesh.Chat.Thoughts;

/// <summary>Lets a model reason before an answer that has a grammar from its first token on. The model may also answer at once.</summary>
internal sealed class ThoughtBeforeForm : ITokenConstraint
{
    /// <summary>The answer keeps half of the tokens up to this many, and a quarter of more.</summary>
    private const int UsualAnswer = 256;

    /// <summary>Tokens of white space between the closing mark and the answer.</summary>
    private const int MaxBlanks = 2;

    private readonly ITokenizer _tokenizer;
    private readonly TokenSpelling _spelling;
    private readonly Rule _form;
    private readonly byte[] _closing;

    /// <summary>The end of the reasoning so far, in which the closing mark may have begun, and room for one more token.</summary>
    private byte[] _tail = new byte[256];

    private int _tailLength, _left, _blanks;
    private bool _isInside;

    /// <summary>Both are set at the start, as long as the text may become either.</summary>
    private JsonTokenConstraint? _mark, _answer;

    /// <summary>What they are whenever they are set.</summary>
    private readonly JsonTokenConstraint _ownMark, _ownAnswer;

    /// <summary>Bytes of the opening mark that are still to come.</summary>
    private int _toOpen;

    /// <param name="form">Of the answer, with the mark that the model writes before one.</param>
    public ThoughtBeforeForm(ITokenizer tokenizer, ThoughtStart start, Rule form, int maxTokens)
    {
        (_tokenizer, _spelling, _form, _closing, _left) = (tokenizer, TokenSpelling.Of(tokenizer), form, start.Marks.Closing, maxTokens);
        Budget = maxTokens - Math.Max(Math.Max(Math.Min(maxTokens / 2, UsualAnswer), maxTokens / 4), form.MinBytes + _closing.Length + MaxBlanks + 2);
        var opening = _spelling.Spell(tokenizer.Thoughts!.Opening);
        (_ownMark, _ownAnswer) = (Mark(opening), new(tokenizer, form, maxTokens, _spelling));
        if (start.IsOpen)
            _isInside = true;
        else
            (_answer, _mark, _toOpen) = (_ownAnswer, opening.Length < Budget ? _ownMark : null, opening.Length);
    }

    /// <summary>With more tokens of reasoning, the answer might not be whole. A <see cref="ThoughtLimit"/> must see to that.</summary>
    public int Budget { get; }

    public bool Allows(int token)
    {
        if (!_isInside)
            return _answer?.Allows(token) == true || IsBlank(token) || Continues(token);
        // What a token has behind the closing mark would pass the grammar by.
        return !_tokenizer.EndTokens.Contains(token) && !(Closes(token, out var rest) && !rest.Trim(MarkTokens.WhiteSpace).IsEmpty);
    }

    public ReadOnlySpan<int> Propose() => (_answer ?? _mark ?? Mark(_closing)).Propose();

    public ReadOnlySpan<int> Forced() => _answer is null || _mark is not null || _blanks == MaxBlanks ? [] : _answer.Forced();

    public void Accept(int token)
    {
        _left--;
        if (_isInside)
            AcceptInside(token);
        else if (_mark is not null)
            AcceptAtStart(token);
        else if (IsBlank(token) && !_answer!.Allows(token))
            (_blanks, _answer) = (_blanks - 1, _ownAnswer.Restart(_left));
        else
        {
            _blanks = 0;
            _answer!.Accept(token);
        }
    }

    public bool TryCopyTo(ITokenConstraint other)
    {
        if (other is not ThoughtBeforeForm copy)
            return false;
        (copy._tailLength, copy._left, copy._blanks, copy._isInside, copy._toOpen) = (_tailLength, _left, _blanks, _isInside, _toOpen);
        (copy._mark, copy._answer) = (_mark is null ? null : copy._ownMark, _answer is null ? null : copy._ownAnswer);
        _tail.AsSpan(0, _tailLength).CopyTo(copy._tail);
        return _ownMark.TryCopyTo(copy._ownMark) && _ownAnswer.TryCopyTo(copy._ownAnswer);
    }

    private void AcceptAtStart(int token)
    {
        (_mark, _answer) = (Continues(token) ? _mark : null, _answer?.Allows(token) == true ? _answer : null);
        _mark?.Accept(token);
        _answer?.Accept(token);
        if (_mark is not null && (_toOpen -= _spelling.Spell(token).Length) == 0)
            (_isInside, _answer, _mark) = (true, null, null);
    }

    private void AcceptInside(int token)
    {
        if (Closes(token, out _))
        {
            (_isInside, _answer, _blanks) = (false, _ownAnswer.Restart(_left), MaxBlanks);
            return;
        }
        var length = _tailLength + _spelling.Spell(token).Length;
        _tailLength = Math.Min(length, _closing.Length - 1);
        _tail.AsSpan(length - _tailLength, _tailLength).CopyTo(_tail);
    }

    /// <summary>Leaves the token's bytes behind the tail.</summary>
    private bool Closes(int token, out ReadOnlySpan<byte> rest)
    {
        var piece = _spelling.Spell(token);
        if (_tailLength + piece.Length > _tail.Length)
            Array.Resize(ref _tail, _tailLength + piece.Length);
        piece.CopyTo(_tail.AsSpan(_tailLength));
        var text = _tail.AsSpan(0, _tailLength + piece.Length);
        var at = text.IndexOf(_closing);
        rest = at < 0 ? [] : text[(at + _closing.Length)..];
        return at >= 0;
    }

    private bool Continues(int token) => _mark is not null && !_tokenizer.EndTokens.Contains(token) && _mark.Allows(token);

    private bool IsBlank(int token) => _blanks > 0 && _left > _form.MinBytes + 2 && _spelling.Spell(token) is { IsEmpty: false } piece && piece.Trim(MarkTokens.WhiteSpace).IsEmpty;

    private JsonTokenConstraint Mark(byte[] text) => new(_tokenizer, new LiteralRule([text]), int.MaxValue, _spelling);
}
