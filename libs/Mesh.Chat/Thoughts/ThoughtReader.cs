using Mesh.Chat.Text;

namespace Mesh.Chat.Thoughts;

/// <summary>How an answer's thought is told from it.</summary>
/// <param name="IsOpen">The prompt has the opening mark already.</param>
public sealed record ThoughtStart(MarkTokens Marks, bool IsOpen);

/// <summary>
/// Parts the thought that an answer may begin with from the answer itself. The marks go, and the white space beside them. An answer that begins with anything else has no
/// thought: then every byte is its own.
/// </summary>
/// <param name="keepsMarks">Control tokens of the answer stay in it, for whoever reads calls.</param>
public sealed class ThoughtReader(ThoughtStart start, bool keepsMarks = false)
{
    private enum Place { Before, Inside, Behind, Over }

    private readonly MarkTokens _marks = start.Marks;
    private readonly TextAssembler _text = new([]);
    private byte[] _held = new byte[64];   // what may be part of a mark, or white space beside one
    private int _count, _tokens;
    private bool _begun;
    private Place _place = start.IsOpen ? Place.Inside : Place.Before;

    public bool IsInside => _place == Place.Inside;

    /// <summary>No thought will come any more: the reader need not be asked.</summary>
    public bool IsOver => _place == Place.Over;

    /// <summary>The answer began at once, without a mark: every token was its own.</summary>
    public bool FoundNone { get; private set; }

    /// <summary>The thought has more than white space.</summary>
    public bool HasText => _begun;

    /// <summary>Tokens of the thought, its marks included.</summary>
    public int TokenCount => _place == Place.Before ? 0 : _tokens;

    /// <summary>UTF-8 of the thought that was not taken yet.</summary>
    public ReadOnlySpan<byte> Text => _text.Ready;

    public void Take() => _text.Take();

    /// <summary>Takes in the next token and gives the bytes that are the answer's; they are valid until the next call.</summary>
    public ReadOnlySpan<byte> Append(int token)
    {
        Hold(_marks.Spell(token));
        if (_place is Place.Before or Place.Inside)
            _tokens++;
        if (_place == Place.Before)
            FindOpening();
        if (_place == Place.Inside)
            ReadInside();
        if (_place == Place.Behind)
        {
            DropWhiteSpace();
            if (_marks.Answer.Length > 0 && Held.StartsWith(_marks.Answer))
            {
                Drop(_marks.Answer.Length);
                DropWhiteSpace();
            }
            if (_count > 0 && !_marks.Answer.AsSpan().StartsWith(Held))
                _place = Place.Over;
        }
        return _place == Place.Over ? Release() : [];
    }

    /// <summary>No more tokens. Gives what might have become an opening mark and did not.</summary>
    public ReadOnlySpan<byte> Finish()
    {
        if (_place != Place.Before)
            return [];
        FindNone();
        return Release();
    }

    /// <summary>The other then parts the next tokens as this one would. The text of the thought is not copied.</summary>
    internal void CopyPlaceTo(ThoughtReader other)
    {
        (other._place, other._tokens, other._begun, other.FoundNone, other._count) = (_place, _tokens, _begun, FoundNone, 0);
        other.Hold(Held);
    }

    private Span<byte> Held => _held.AsSpan(0, _count);

    private void FindOpening()
    {
        var text = Held.TrimStart(MarkTokens.WhiteSpace);
        if (text.StartsWith(_marks.Opening))
        {
            Drop(_count - text.Length + _marks.Opening.Length);
            _place = Place.Inside;
        }
        else if (_marks.Answer.Length > 0 && text.StartsWith(_marks.Answer))
        {
            Drop(_count - text.Length + _marks.Answer.Length);
            (_place, _tokens) = (Place.Behind, 0);
        }
        else if (!_marks.Opening.AsSpan().StartsWith(text) && !_marks.Answer.AsSpan().StartsWith(text))
            FindNone();
    }

    private void FindNone() => (_place, _tokens, FoundNone) = (Place.Over, 0, true);

    private void ReadInside()
    {
        if (!_begun)
            DropWhiteSpace();
        var end = Held.IndexOf(_marks.Closing);
        var text = Held[..(end >= 0 ? end : _count - TextAssembler.Overlap(Held, _marks.Closing))].TrimEnd(MarkTokens.WhiteSpace);
        var length = text.Length;
        _begun |= length > 0;
        _text.Append(Plain(text));
        Drop(end >= 0 ? end + _marks.Closing.Length : length);
        if (end >= 0)
            _place = Place.Behind;
    }

    private ReadOnlySpan<byte> Release()
    {
        var text = keepsMarks ? Held : Plain(Held);
        _count = 0;
        return text;
    }

    /// <summary>Without control tokens.</summary>
    private static ReadOnlySpan<byte> Plain(Span<byte> text)
    {
        var count = 0;
        foreach (var next in text)
            if (next < TokenSpelling.FirstControl)
                text[count++] = next;
        return text[..count];
    }

    private void Hold(ReadOnlySpan<byte> bytes)
    {
        if (_count + bytes.Length > _held.Length)
            Array.Resize(ref _held, Math.Max(_held.Length * 2, _count + bytes.Length));
        bytes.CopyTo(_held.AsSpan(_count));
        _count += bytes.Length;
    }

    private void DropWhiteSpace() => Drop(_count - Held.TrimStart(MarkTokens.WhiteSpace).Length);

    private void Drop(int count)
    {
        _held.AsSpan(count, _count - count).CopyTo(_held);
        _count -= count;
    }
}
