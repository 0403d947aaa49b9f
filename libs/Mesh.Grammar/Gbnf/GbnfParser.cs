namespace Mesh.Grammar.Gbnf;

/// <summary>Reads the rules of a grammar in llama.cpp's notation, GBNF.</summary>
internal sealed class GbnfParser
{
    private const int MostRules = 1024;
    private const int DeepestGroup = 32;
    private const int MostCounts = 4;

    private readonly GbnfReader _text;
    private readonly Dictionary<string, GbnfPart> _rules = new(StringComparer.Ordinal);
    private readonly List<string> _named = [];

    private GbnfParser(string text) => _text = new(text);

    /// <summary>By name. Every name that a rule uses is there, and so is <c>root</c>.</summary>
    /// <exception cref="GbnfException">It is malformed, or beyond a bound.</exception>
    public static IReadOnlyDictionary<string, GbnfPart> Parse(string text)
    {
        var parser = new GbnfParser(text);
        parser.ReadRules();
        foreach (var name in parser._named.Append(GbnfCompiler.Root))
            if (!parser._rules.ContainsKey(name))
                throw new GbnfException($"there is no rule '{name}'");
        return parser._rules;
    }

    private void ReadRules()
    {
        for (_text.SkipSpace(lines: true); !_text.AtEnd; _text.SkipSpace(lines: true))
        {
            var name = _text.ReadName();
            if (name.Length == 0)
                throw _text.Fault("expected the name of a rule");
            _text.SkipSpace(lines: false);
            _text.Take("::=");
            _text.SkipSpace(lines: true);
            _rules[name] = ReadChoice(depth: 0);
            if (!_text.AtEnd && _text.Next is not ('\r' or '\n'))
                throw _text.Fault($"unexpected '{_text.Next}' in the rule '{name}'");
            if (_rules.Count > MostRules)
                throw new GbnfException($"it has more than {MostRules} rules");
        }
    }

    /// <param name="depth">Groups around it; within one a line end is a space.</param>
    private GbnfPart ReadChoice(int depth)
    {
        var alternatives = new List<GbnfPart> { ReadSequence(depth) };
        while (_text.TryTake("|"))
        {
            _text.SkipSpace(lines: true);
            alternatives.Add(ReadSequence(depth));
        }
        return alternatives.Count == 1 ? alternatives[0] : new GbnfChoice(alternatives);
    }

    private GbnfPart ReadSequence(int depth)
    {
        var parts = new List<GbnfPart>();
        while (ReadPart(depth) is { } part)
        {
            _text.SkipSpace(lines: depth > 0);
            for (var counts = 0; _text.TryReadTimes(out var least, out var most); counts++)
            {
                if (counts == MostCounts)
                    throw _text.Fault($"an element has more than {MostCounts} repetition operators");
                part = new GbnfRepetition(part, least, most);
                _text.SkipSpace(lines: depth > 0);
            }
            parts.Add(part);
        }
        return parts.Count == 1 ? parts[0] : new GbnfSequence(parts);
    }

    /// <summary>Null where the sequence ends.</summary>
    private GbnfPart? ReadPart(int depth)
    {
        if (_text.TryTake("\""))
            return _text.ReadText();
        if (_text.TryTake("["))
            return _text.ReadSet();
        if (_text.TryTake("."))
            return GbnfReader.AllBut([]);
        if (_text.TryTake("("))
            return ReadGroup(depth + 1);
        if (_text.Next is '<' or '!')
            throw _text.Fault("tokens in angle brackets are not supported; write their text");
        var name = _text.ReadName();
        if (name.Length == 0)
            return null;
        _named.Add(name);
        return new GbnfName(name);
    }

    private GbnfPart ReadGroup(int depth)
    {
        if (depth > DeepestGroup)
            throw _text.Fault($"groups are nested more than {DeepestGroup} deep");
        _text.SkipSpace(lines: true);
        var group = ReadChoice(depth);
        _text.Take(")");
        return group;
    }
}
