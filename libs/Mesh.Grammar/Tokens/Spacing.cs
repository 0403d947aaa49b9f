namespace Mesh.Grammar.Tokens;

/// <summary>The white space that a text has lately had between the parts of JSON. A comma or quote in a string can mislead it, which costs only a guess.</summary>
internal struct Spacing()
{
    private Gap _beforeKey = new(1, (byte)' ', IsNewLine: false), _behindColon = new(1, (byte)' ', IsNewLine: false), _gap;

    /// <summary>The last two bytes that were not white space.</summary>
    private byte _last, _beforeLast;

    /// <summary>The byte of white space that would come next; 0 for none, and -1 where it is unknown.</summary>
    public readonly int Next => _last switch
    {
        (byte)',' => _beforeKey.After(_gap),
        (byte)':' => _behindColon.After(_gap),
        // In a text with lines, nobody knows how far the next level is indented.
        (byte)'{' or (byte)'[' when _beforeKey.IsNewLine && _gap == default => -1,
        _ => 0,
    };

    public void Read(byte next)
    {
        if (next is (byte)' ' or (byte)'\t' or (byte)'\n')
        {
            _gap = next == '\n' ? new(0, 0, IsNewLine: true) : new(_gap.Blanks + 1, next, _gap.IsNewLine);
            return;
        }
        if (next == '"' && (_last == ',' || (_last == '{' && _gap.IsNewLine)))
            _beforeKey = _gap;
        if (_last == ':' && _beforeLast == '"')
            _behindColon = _gap;
        (_beforeLast, _last, _gap) = (_last, next, default);
    }

    private readonly record struct Gap(int Blanks, byte Blank, bool IsNewLine)
    {
        public int After(Gap begun) => begun == default && IsNewLine ? '\n' : begun.IsNewLine == IsNewLine && begun.Blanks < Blanks ? Blank : 0;
    }
}
