namespace Mesh.Chat.Tools;

/// <summary>Tells byte by byte where text ends and calls begin. Whoever asks keeps the state, which is 0 before the first byte.</summary>
internal sealed class CallStart
{
    /// <summary>No call can begin any more.</summary>
    private const int Never = -1;

    private readonly List<Node> _nodes = [new(0, null)];
    private readonly bool _isFirst;

    /// <param name="Text">The mark, which is the start of the call's markup.</param>
    /// <param name="Markup">The form that it begins.</param>
    public sealed record Found(byte[] Text, CallMarkup Markup);

    private sealed record Node(int Depth, Found? Mark)
    {
        public Dictionary<byte, int> Next { get; } = [];
    }

    /// <param name="isFirst">A call is the whole answer: its mark can only be what comes first, white space aside.</param>
    public CallStart(ToolSet tools, CallMarkup markup, bool isFirst)
    {
        _isFirst = isFirst || markup.Opening.Length == 0;
        for (var form = markup; form is not null; form = form.Other)
            if (form.Opening is [(byte)' ', ..] && tools.IsForced)
                // The white space behind a thought has been dropped by now.
                Array.ForEach([form.Opening, form.Opening[1..]], spelled => Add(new(form.Opening, form), spelled));
            else if (form.Opening.Length > 0)
                Add(new(form.Opening, form));
            else
                foreach (var tool in tools.Tools)   // JSON that names no tool is an answer
                    Add(new([.. form.Before, .. form.Spelling.Spell(tool.Name), .. form.NameEnd], form));
    }

    public int Next(int state, byte next)
    {
        if (state == Never)
            return Never;
        if (_nodes[state].Next.TryGetValue(next, out var to))
            return to;
        if (_isFirst)
            return state == 0 && next is (byte)' ' or (byte)'\n' or (byte)'\r' or (byte)'\t' ? 0 : Never;
        // Marks hold their first byte once, so a mismatch can only begin one anew.
        return _nodes[0].Next.GetValueOrDefault(next);
    }

    /// <summary>The mark that was read, once it is whole.</summary>
    public Found? Mark(int state) => state == Never ? null : _nodes[state].Mark;

    /// <summary>Of so many bytes read, how many may turn out to belong to a call.</summary>
    public int Held(int state, int count) => state == Never ? 0 : _isFirst ? count : _nodes[state].Depth;

    private void Add(Found mark, byte[]? spelled = null)
    {
        var (at, text) = (0, spelled ?? mark.Text);
        foreach (var (i, next) in text.Index())
        {
            if (!_nodes[at].Next.TryGetValue(next, out var to))
            {
                _nodes[at].Next[next] = to = _nodes.Count;
                _nodes.Add(new(i + 1, i + 1 == text.Length ? mark : null));
            }
            at = to;
        }
    }
}
