using System.Globalization;
using System.Text;
using Mesh.Grammar.Patterns;

namespace Mesh.Grammar.Gbnf;

/// <summary>The smallest parts of a grammar's text: names, texts in quotes, sets of characters, counts, and what stands between them.</summary>
internal sealed class GbnfReader(string text)
{
    private const int MostTimes = 2000;
    private const int LongestName = 256;
    private static readonly (int, int) Surrogates = (0xD800, 0xDFFF);

    private int _at;

    public bool AtEnd => _at == text.Length;

    /// <summary>0 at the end.</summary>
    public char Next => AtEnd ? '\0' : text[_at];

    public GbnfException Fault(string why) => new($"line {text.AsSpan(0, _at).Count('\n') + 1}: {why}");

    public bool TryTake(string expected)
    {
        if (string.CompareOrdinal(text, _at, expected, 0, expected.Length) != 0)
            return false;
        _at += expected.Length;
        return true;
    }

    public void Take(string expected)
    {
        if (!TryTake(expected))
            throw Fault($"expected '{expected}' but got {(AtEnd ? "the end" : $"'{Rune.GetRuneAt(text, _at)}'")}");
    }

    /// <summary>Reads past spaces and comments, and past line ends where the rule may go on behind them.</summary>
    public void SkipSpace(bool lines)
    {
        while (Next is ' ' or '\t' or '#' || (lines && Next is '\r' or '\n'))
            if (Next == '#')
                while (!AtEnd && Next is not ('\r' or '\n'))
                    _at++;
            else
                _at++;
    }

    /// <summary>Empty when none begins here.</summary>
    public string ReadName()
    {
        var start = _at;
        while (char.IsAsciiLetterOrDigit(Next) || Next is '-' or '_')
            _at++;
        return _at - start <= LongestName ? text[start.._at] : throw Fault($"a name has more than {LongestName} characters");
    }

    /// <summary>Behind the opening quote.</summary>
    public GbnfText ReadText()
    {
        var read = new StringBuilder();
        while (!TryTake("\""))
            read.Append(new Rune(ReadCharacter()).ToString());
        return new(Encoding.UTF8.GetBytes(read.ToString()));
    }

    /// <summary>Behind the opening bracket.</summary>
    public GbnfCharacter ReadSet()
    {
        var isNegated = TryTake("^");
        var ranges = new List<(int From, int To)>();
        while (!TryTake("]"))
        {
            var from = ReadCharacter();
            var to = from;
            if (Next == '-' && _at + 1 < text.Length && text[_at + 1] != ']')
            {
                _at++;
                to = ReadCharacter();
                if (to < from)
                    throw Fault("the range of characters ends before it begins");
            }
            ranges.Add((from, to));
        }
        return isNegated ? AllBut(ranges) : AllBut(CharSet.Of(ranges).Without().Ranges);
    }

    /// <summary>Surrogates are no characters, and are never among them.</summary>
    public static GbnfCharacter AllBut(IEnumerable<(int From, int To)> ranges) => new(CharSet.Of([.. ranges, Surrogates]).Without());

    /// <summary>How often the part before may come; false where nothing is said.</summary>
    public bool TryReadTimes(out int least, out int? most)
    {
        (least, most) = (0, null);
        if (TryTake("*"))
            return true;
        if (TryTake("+"))
            least = 1;
        else if (TryTake("?"))
            most = 1;
        else if (TryTake("{"))
            (least, most) = ReadBounds();
        else
            return false;
        return true;
    }

    private (int Least, int? Most) ReadBounds()
    {
        var least = ReadNumber();
        int? most = least;
        if (TryTake(","))
        {
            SkipSpace(lines: false);
            most = Next == '}' ? null : ReadNumber();
        }
        Take("}");
        return most < least ? throw Fault($"{{{least},{most}}} is not a valid repetition: the maximum is below the minimum") : (least, most);
    }

    private int ReadNumber()
    {
        SkipSpace(lines: false);
        var start = _at;
        while (char.IsAsciiDigit(Next))
            _at++;
        if (start == _at)
            throw Fault("expected a number");
        if (!int.TryParse(text.AsSpan(start, _at - start), NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number > MostTimes)
            throw Fault($"a repetition count must be at most {MostTimes}, or unbounded");
        SkipSpace(lines: false);
        return number;
    }

    private int ReadCharacter()
    {
        if (AtEnd || !Rune.TryGetRuneAt(text, _at, out var rune))
            throw Fault("a string or character class is not closed");
        _at += rune.Utf16SequenceLength;
        if (rune.Value != '\\')
            return rune.Value;
        var escape = Next;
        _at += AtEnd ? 0 : 1;
        return escape switch
        {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            '\\' or '"' or '[' or ']' or '-' or '^' => escape,
            'x' => ReadCode(2),
            'u' => ReadCode(4),
            'U' => ReadCode(8),
            _ => throw Fault($"'\\{(char.IsAscii(escape) && !char.IsControl(escape) ? escape : ' ')}' is not a valid escape"),
        };
    }

    private int ReadCode(int digits)
    {
        if (_at + digits > text.Length || !int.TryParse(text.AsSpan(_at, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
            throw Fault($"expected {digits} hex digits");
        _at += digits;
        return Rune.IsValid(code) ? code : throw Fault($"there is no character {code:X}");
    }
}
