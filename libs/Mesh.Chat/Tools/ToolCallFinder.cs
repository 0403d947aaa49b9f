using System.Runtime.InteropServices;
using Mesh.Chat.Text;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>Parts the calls of an answer from the text before them.</summary>
public sealed class ToolCallFinder
{
    private readonly ToolSet _tools;
    private readonly CallStart _start;
    private readonly ChannelHeads? _heads;
    private readonly List<byte> _held = [], _text = [];   // _held: what may be part of a mark
    private ToolCallReader? _reader;
    private int _state;

    /// <param name="isFirst">See <see cref="CallStart"/>.</param>
    /// <param name="mayThink">Then the model opens a forced call itself.</param>
    public ToolCallFinder(ToolSet tools, CallMarkup markup, bool isFirst, bool mayThink = false)
    {
        (_tools, _start) = (tools, new(tools, markup, isFirst));
        _heads = markup.Form == ToolCallForm.Channels && !tools.IsForced ? new(tools, markup) : null;
        if (tools.IsForced && !mayThink && markup.Opening.Length > 0)
            Begin(new(markup.Opening, markup));   // the prompt has it
    }

    /// <summary>Null until the first one begins.</summary>
    public IReadOnlyList<ToolCall>? Calls => _reader?.Calls;

    /// <summary>Takes in the next bytes and gives those that are text; they are valid until the next call.</summary>
    public ReadOnlySpan<byte> Append(ReadOnlySpan<byte> piece)
    {
        if (_heads is not null)
            piece = _heads.Append(piece);
        _text.Clear();
        for (; _reader is null && !piece.IsEmpty; piece = piece[1..])
        {
            _held.Add(piece[0]);
            _state = _start.Next(_state, piece[0]);
            if (_start.Mark(_state) is { } mark)
            {
                var before = _start.Held(_state, _held.Count);
                Release(_held.Count - before);
                Begin(mark);
            }
            else
                Release(_held.Count - _start.Held(_state, _held.Count));
        }
        _reader?.Append(piece);
        return CollectionsMarshal.AsSpan(_text);
    }

    /// <summary>No more tokens. Gives what might have become a mark and did not.</summary>
    public ReadOnlySpan<byte> Finish()
    {
        _text.Clear();
        if (_reader is null)
        {
            if (_heads is not null)
                _held.AddRange(_heads.Finish());
            Release(_held.Count);
        }
        return CollectionsMarshal.AsSpan(_text);
    }

    private void Begin(CallStart.Found mark)
    {
        _reader = new(_tools, mark.Markup);
        _reader.Append(mark.Text);
    }

    /// <summary>Control tokens are no text.</summary>
    private void Release(int count)
    {
        _text.AddRange(_held.Take(count).Where(b => b < TokenSpelling.FirstControl));
        _held.RemoveRange(0, count);
    }
}
