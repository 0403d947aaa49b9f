using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Mesh.Templates.Refusals;

namespace Mesh.Templates.Syntax;

/// <summary>
/// Cuts a template into tokens, with white space as transformers sets it up: <c>trim_blocks</c> (the newline behind a tag goes) and <c>lstrip_blocks</c> (the spaces
/// before a tag that begins a line go). See Jinja's "Whitespace Control".
/// </summary>
internal sealed partial class Lexer
{
    private static readonly string[] Symbols =
        ["**", "//", "==", "!=", "<=", ">=", "+", "-", "*", "/", "%", "~", "<", ">", "=", "(", ")", "[", "]", "{", "}", ".", ",", ":", "|", ";"];

    private readonly string _source;
    private readonly List<Token> _tokens = [];
    private int _at, _line = 1;

    /// <summary>The last tag took the newline behind it, or the template begins: what follows begins a line.</summary>
    private bool _beginsLine = true;

    private Lexer(string source) => _source = source;

    /// <exception cref="TemplateException">It is no template.</exception>
    public static List<Token> Read(string source)
    {
        source = source.ReplaceLineEndings("\n");
        var lexer = new Lexer(source.EndsWith('\n') ? source[..^1] : source);
        lexer.Read();
        return lexer._tokens;
    }

    private void Read()
    {
        while (_at < _source.Length)
        {
            var begin = NextTag();
            if (begin < 0)
            {
                AddText(_source[_at..]);
                break;
            }
            var (kind, sign) = (_source[begin + 1], begin + 2 < _source.Length ? _source[begin + 2] : ' ');
            var text = _source[_at..begin];
            if (sign == '-')
                text = text.TrimEnd();
            else if (sign != '+' && kind != '{')
                text = WithoutIndent(text);
            AddText(text);
            _line += Lines(_source.AsSpan(_at, begin - _at)) - Lines(text);
            _at = begin + (sign is '-' || (sign is '+' && kind != '{') ? 3 : 2);
            if (kind == '#')
                SkipComment();
            else if (kind == '%' && IsRaw() is { } behind)
                ReadRaw(behind);
            else
                ReadTag(isOutput: kind == '{');
        }
        Add(TokenKind.End, "");
    }

    private int NextTag()
    {
        for (var at = _source.IndexOf('{', _at); at >= 0 && at + 1 < _source.Length; at = _source.IndexOf('{', at + 1))
            if (_source[at + 1] is '{' or '%' or '#')
                return at;
        return -1;
    }

    /// <summary>Without the spaces behind its last newline, where there is nothing else.</summary>
    private string WithoutIndent(string text)
    {
        var line = text.LastIndexOf('\n') + 1;
        return (line > 0 || _beginsLine) && text.AsSpan(line).IsWhiteSpace() ? text[..line] : text;
    }

    private void SkipComment()
    {
        var end = _source.IndexOf("#}", _at, StringComparison.Ordinal);
        if (end < 0)
            throw new TemplateException("A comment is not closed.", _line);
        var sign = end > _at ? _source[end - 1] : ' ';
        Advance(end + 2);
        AfterTag(sign, isBlock: true);
    }

    /// <summary>Where the text behind <c>{% raw %}</c> begins; null if it is another tag.</summary>
    private int? IsRaw()
    {
        var at = _at;
        SkipSpace(ref at);
        if (!_source.AsSpan(at).StartsWith("raw", StringComparison.Ordinal))
            return null;
        at += 3;
        SkipSpace(ref at);
        if (at < _source.Length && _source[at] is '-' or '+')
            at++;
        return _source.AsSpan(at).StartsWith("%}", StringComparison.Ordinal) ? at : null;
    }

    private void ReadRaw(int end)
    {
        var sign = _source[end - 1];
        Advance(end + 2);
        AfterTag(sign, isBlock: false);
        for (var at = _source.IndexOf("{%", _at, StringComparison.Ordinal); at >= 0; at = _source.IndexOf("{%", at + 2, StringComparison.Ordinal))
        {
            var word = at + 2;
            var open = word < _source.Length ? _source[word] : ' ';
            if (open is '-' or '+')
                word++;
            SkipSpace(ref word);
            if (!_source.AsSpan(word).StartsWith("endraw", StringComparison.Ordinal))
                continue;
            var close = _source.IndexOf("%}", word, StringComparison.Ordinal);
            if (close < 0)
                break;
            var text = _source[_at..at];
            AddText(open == '-' ? text.TrimEnd() : open == '+' ? text : WithoutIndent(text));
            _line += open == '-' ? Lines(text) - Lines(text.TrimEnd()) : 0;
            _at = at;
            Advance(close + 2);
            AfterTag(_source[close - 1], isBlock: true);
            return;
        }
        throw new TemplateException("'raw' is not closed.", _line);
    }

    private void ReadTag(bool isOutput)
    {
        Add(isOutput ? TokenKind.BeginOutput : TokenKind.BeginTag, isOutput ? "{{" : "{%");
        var (begun, open, end) = (_line, 0, isOutput ? "}}" : "%}");
        while (true)
        {
            while (_at < _source.Length && char.IsWhiteSpace(_source[_at]))
                Advance(_at + 1);
            if (_at >= _source.Length)
                throw new TemplateException("A tag is not closed.", begun);
            var rest = _source.AsSpan(_at);
            // Inside of a dictionary two braces close two of those.
            if (open == 0)
            {
                var sign = rest[0] is '-' || (rest[0] is '+' && !isOutput) ? rest[0] : ' ';
                if (rest[(sign == ' ' ? 0 : 1)..].StartsWith(end, StringComparison.Ordinal))
                {
                    Add(isOutput ? TokenKind.EndOutput : TokenKind.EndTag, end);
                    _at += sign == ' ' ? 2 : 3;
                    AfterTag(sign, isBlock: !isOutput);
                    return;
                }
            }
            ReadToken(ref open);
        }
    }

    private void ReadToken(ref int open)
    {
        var first = _source[_at];
        if (char.IsLetter(first) || first == '_')
        {
            var end = _at;
            while (end < _source.Length && (char.IsLetterOrDigit(_source[end]) || _source[end] == '_'))
                end++;
            Add(TokenKind.Name, _source[_at..end]);
            _at = end;
        }
        else if (char.IsAsciiDigit(first))
            ReadNumber();
        else if (first is '"' or '\'')
            ReadString(first);
        else
        {
            var symbol = Array.Find(Symbols, s => string.CompareOrdinal(_source, _at, s, 0, s.Length) == 0)
                ?? throw new TemplateException($"'{first}' has no meaning in a tag.", _line);
            open += symbol is "(" or "[" or "{" ? 1 : symbol is ")" or "]" or "}" ? -1 : 0;
            if (open < 0)
                throw new TemplateException($"'{symbol}' closes nothing.", _line);
            Add(TokenKind.Symbol, symbol);
            _at += symbol.Length;
        }
    }

    private void ReadNumber()
    {
        var end = _at;
        var isReal = false;
        while (end < _source.Length && (char.IsAsciiDigit(_source[end]) || _source[end] == '_'))
            end++;
        if (end + 1 < _source.Length && _source[end] == '.' && char.IsAsciiDigit(_source[end + 1]))
        {
            isReal = true;
            for (end++; end < _source.Length && char.IsAsciiDigit(_source[end]); end++)
                ;
        }
        if (Exponent().Match(_source, end) is { Success: true } exponent)
        {
            isReal = true;
            end += exponent.Length;
        }
        Add(isReal ? TokenKind.Float : TokenKind.Integer, _source[_at..end].Replace("_", ""));
        _at = end;
    }

    /// <summary>Escapes as Python has them.</summary>
    private void ReadString(char quote)
    {
        var (text, line, at) = (new StringBuilder(), _line, _at + 1);
        for (; at < _source.Length && _source[at] != quote; at++)
        {
            if (_source[at] != '\\' || at + 1 >= _source.Length)
            {
                text.Append(_source[at]);
                continue;
            }
            var escape = _source[++at];
            var digits = escape switch { 'x' => 2, 'u' => 4, 'U' => 8, _ => 0 };
            if (digits > 0 && at + digits < _source.Length
                && int.TryParse(_source.AsSpan(at + 1, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code) && (digits < 8 || Rune.IsValid(code)))
            {
                text.Append(digits < 8 ? ((char)code).ToString() : char.ConvertFromUtf32(code));
                at += digits;
                continue;
            }
            text.Append(escape switch
            {
                'n' => "\n",
                't' => "\t",
                'r' => "\r",
                'b' => "\b",
                'f' => "\f",
                'v' => "\v",
                'a' => "\a",
                '0' => "\0",
                '\\' => "\\",
                '\'' => "'",
                '"' => "\"",
                '\n' => "",
                _ => "\\" + escape,
            });
        }
        if (at >= _source.Length)
            throw new TemplateException("A string is not closed.", line);
        _tokens.Add(new(TokenKind.String, text.ToString(), line));
        Advance(at + 1);
    }

    private void AfterTag(char sign, bool isBlock)
    {
        var begun = _at;
        if (sign == '-')
            while (_at < _source.Length && char.IsWhiteSpace(_source[_at]))
                Advance(_at + 1);
        else if (isBlock && sign != '+' && _at < _source.Length && _source[_at] == '\n')
            Advance(_at + 1);
        _beginsLine = _at > begun && _source[_at - 1] == '\n';
    }

    private void AddText(string text)
    {
        if (text.Length > 0)
            Add(TokenKind.Text, text);
        _line += Lines(text);
    }

    private void Add(TokenKind kind, string text) => _tokens.Add(new(kind, text, _line));

    private void Advance(int to)
    {
        _line += Lines(_source.AsSpan(_at, to - _at));
        _at = to;
    }

    private void SkipSpace(ref int at)
    {
        while (at < _source.Length && char.IsWhiteSpace(_source[at]))
            at++;
    }

    [GeneratedRegex(@"\G[eE][+-]?[0-9]+")]
    private static partial Regex Exponent();

    private static int Lines(ReadOnlySpan<char> text) => text.Count('\n');
}
