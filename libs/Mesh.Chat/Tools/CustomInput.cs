using System.Text;

namespace Mesh.Chat.Tools;

/// <summary>Takes the text out of the arguments of a <see cref="CustomTool"/>, byte by byte. Their grammar admits only <c>{"input": "..."}</c>.</summary>
internal sealed class CustomInput
{
    private const int InValue = 3;   // quotes: two of the key, one of the value
    private int _quotes, _digitsLeft, _unit;
    private char _high;
    private bool _isEscaped;

    /// <summary>Writes what the byte adds to the text, as UTF-8.</summary>
    public void Read(byte next, Stream text)
    {
        if (_digitsLeft > 0)
            ReadDigit(next, text);
        else if (_isEscaped)
            ReadEscaped(next, text);
        else if (next == '"')
            _quotes++;
        else if (_quotes == InValue && next == '\\')
            _isEscaped = true;
        else if (_quotes == InValue)
            text.WriteByte(next);
    }

    private void ReadEscaped(byte next, Stream text)
    {
        _isEscaped = false;
        if (next == 'u')
            (_digitsLeft, _unit) = (4, 0);
        else
            text.WriteByte("bfnrt"u8.IndexOf(next) is >= 0 and var at ? "\b\f\n\r\t"u8[at] : next);
    }

    private void ReadDigit(byte next, Stream text)
    {
        _unit = _unit * 16 + (next <= '9' ? next - '0' : (next | 0x20) - 'a' + 10);
        if (--_digitsLeft > 0)
            return;
        var (high, unit) = (_high, (char)_unit);
        _high = char.IsHighSurrogate(unit) ? unit : '\0';
        if (_high != '\0')
            return;
        if (!Rune.TryCreate(high, unit, out var rune) && !Rune.TryCreate(unit, out rune))
            rune = Rune.ReplacementChar;
        Span<byte> bytes = stackalloc byte[4];
        text.Write(bytes[..rune.EncodeToUtf8(bytes)]);
    }
}
