using System.Text;
using Mesh.Templates;

namespace Mesh.Chat.Turns;

/// <summary>A turn that grows by what the same speaker says next. That costs what is added, however long the turn is already.</summary>
public sealed class GrowingTurn(ChatTurn first)
{
    private readonly StringBuilder _content = new(first.Content), _thoughts = new(first.Thoughts);
    private readonly List<ChatCall> _calls = [.. first.Calls];
    private bool _hasThoughts = first.Thoughts is not null;

    public string Role => first.Role;

    public ChatTurn Turn => first with { Content = _content.ToString(), Thoughts = _hasThoughts ? _thoughts.ToString() : null, Calls = [.. _calls] };

    /// <param name="between">Stands between two texts; an empty one has no place.</param>
    public void Add(ChatTurn more, string between)
    {
        if (_content.Length > 0 && more.Content.Length > 0)
            _content.Append(between);
        _content.Append(more.Content);
        if (more.Thoughts is not null)
        {
            _thoughts.Append(_hasThoughts ? "\n" : "").Append(more.Thoughts);
            _hasThoughts = true;
        }
        _calls.AddRange(more.Calls);
    }
}
