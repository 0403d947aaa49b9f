using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Mesh.Chat.Text;

namespace Mesh.Chat.Tools;

/// <summary>
/// Answers of models with channels are several messages, each with a head that says to whom it goes. Drops the heads; one that goes to a function is passed on
/// in the form that <see cref="ToolCallReader"/> reads, whatever the order of its parts.
/// </summary>
internal sealed class ChannelHeads(ToolSet tools, CallMarkup markup)
{
    private static readonly SearchValues<byte> Names = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"u8);
    private static readonly byte[] ToFunction = "to=functions."u8.ToArray();

    // The end of a message begins the next one's head. White space before a head is no text.
    private readonly byte[][] _openings =
        [markup.Spelling.Spell("<|end|>"), markup.Spelling.Spell("<|start|>"), markup.Spelling.Spell("<|channel|>"), [(byte)' ', .. ToFunction], ToFunction];
    private readonly byte[] _closing = markup.Spelling.Spell("<|message|>");
    private readonly List<byte> _held = [], _text = [];
    private bool _isInside, _isCall;   // what comes behind the head of a call is its own

    /// <summary>Takes in the next bytes and gives what is no head; valid until the next call.</summary>
    public ReadOnlySpan<byte> Append(ReadOnlySpan<byte> piece)
    {
        _text.Clear();
        foreach (var next in piece)
        {
            if (_isCall)
            {
                _text.Add(next);
                continue;
            }
            _held.Add(next);
            var held = CollectionsMarshal.AsSpan(_held);
            if (_isInside)
                ReadHead(held);
            else if (Array.Exists(_openings, opening => CollectionsMarshal.AsSpan(_held).EndsWith(opening)))
                _isInside = true;
            else
                Release(held.Length - _openings.Max(opening => TextAssembler.Overlap(CollectionsMarshal.AsSpan(_held), opening)));
        }
        return CollectionsMarshal.AsSpan(_text);
    }

    /// <summary>No more tokens. Gives what might have become a head and did not.</summary>
    public ReadOnlySpan<byte> Finish()
    {
        _text.Clear();
        if (!_isInside)
            Release(_held.Count);
        return CollectionsMarshal.AsSpan(_text);
    }

    private void ReadHead(ReadOnlySpan<byte> head)
    {
        if (!head.EndsWith(_closing))
            return;
        var to = head.IndexOf(ToFunction);
        if (to >= 0)
        {
            _isCall = true;
            var name = head[(to + ToFunction.Length)..];
            var length = name.IndexOfAnyExcept(Names);
            // A tool's own name may have other characters too.
            foreach (var known in tools.Tools.Select(tool => Encoding.UTF8.GetBytes(tool.Name)))
                if (known.Length > length && name.StartsWith(known))
                    length = known.Length;
            _text.AddRange([.. markup.Before, .. name[..length], .. markup.AfterName]);
        }
        _held.Clear();
        _isInside = false;
    }

    private void Release(int count)
    {
        _text.AddRange(_held.Take(count));
        _held.RemoveRange(0, count);
    }
}
