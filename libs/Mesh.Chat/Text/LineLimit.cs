namespace Mesh.Chat.Text;

/// <summary>Ends a text as editors ask of llama-server: with its block of code, or at a line break once its time is over.</summary>
public sealed class LineLimit(int indent)
{
    /// <summary>The spaces and tabs that the line has begun with; -1 in the first line, and behind them.</summary>
    private int _blanks = -1;

    /// <summary>The text ends at the first later line that begins with fewer spaces and tabs than this. An empty line has none.</summary>
    public int Indent => indent;

    /// <summary>The next piece with a line break is the last.</summary>
    public bool IsLate { get; set; }

    /// <summary>Reads the next piece of UTF-8.</summary>
    /// <returns>How many of its bytes the text ends with; -1 while it goes on.</returns>
    public int EndIn(ReadOnlySpan<byte> piece)
    {
        for (var i = 0; i < piece.Length; i++)
            if (_blanks >= 0 && piece[i] is (byte)' ' or (byte)'\t')
                _blanks++;
            else if (_blanks >= 0 && _blanks < indent)
                return i;
            else
                _blanks = piece[i] == '\n' ? 0 : -1;
        return IsLate && piece.Contains((byte)'\n') ? piece.Length : -1;
    }
}
