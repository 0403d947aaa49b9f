using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat.Turns;

/// <summary>A turn that grows by what the same speaker says next. That costs what is added, however long the turn is already.</summary>
public sealed class GrowingTurn(ChatTurn first)
{
    private readonly StringBuilder _content = new(first.Content), _thoughts = new(first.Thoughts);
    private readonly List<ChatCall> _calls = [.. first.Calls];
    private readonly List<ImagePart> _images = [.. first.Images];
    private bool _hasThoughts = first.Thoughts is not null;

    public string Role => first.Role;

    public ChatTurn Turn => first with { Content = _content.ToString(), Thoughts = _hasThoughts ? _thoughts.ToString() : null, Calls = [.. _calls], Images = _images.ToArray() };

    /// <param name="between">Stands between two texts; an empty one has no place. Beside an image it belongs to the image's range.</param>
    public void Add(ChatTurn more, string between)
    {
        var (end, count) = (_content.Length, _images.Count);
        if (_content.Length > 0 && more.Content.Length > 0)
            _content.Append(between);
        _images.AddRange(TurnContent.Moved(more.Images, _content.Length));
        if (count > 0 && _images[count - 1] is var last && last.Start + last.Length == end)
            _images[count - 1] = last with { Length = _content.Length - last.Start };
        else if (more.Images is [{ Start: 0 } next, ..])
            _images[count] = next with { Start = end, Length = _content.Length - end + next.Length };
        _content.Append(more.Content);
        if (more.Thoughts is not null)
        {
            _thoughts.Append(_hasThoughts ? "\n" : "").Append(more.Thoughts);
            _hasThoughts = true;
        }
        _calls.AddRange(more.Calls);
    }
}
