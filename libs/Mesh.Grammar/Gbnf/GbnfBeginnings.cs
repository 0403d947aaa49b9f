namespace Mesh.Grammar.Gbnf;

/// <summary>
/// What the rules of a grammar can begin with: which may be empty, and in how many ways each begins. So many ways are tried for every byte of an answer,
/// so a grammar with too many is refused, and one whose ways have no end, which is left recursion.
/// </summary>
internal sealed class GbnfBeginnings
{
    private const int MostWays = 500;
    private const int MostWithin = 64;   // rules that begin within each other: each takes a part of the stack

    private readonly IReadOnlyDictionary<string, GbnfPart> _rules;
    private readonly HashSet<string> _empty = [];
    private readonly Dictionary<string, (int Ways, int Within)> _known = [];
    private readonly HashSet<string> _open = [];

    /// <exception cref="GbnfException">A rule begins with itself, or in too many ways.</exception>
    public GbnfBeginnings(IReadOnlyDictionary<string, GbnfPart> rules)
    {
        _rules = rules;
        var order = rules.ToList();
        for (var known = -1; known < _empty.Count; order.Reverse())   // a chain of rules is then known soon, whichever way it was written
        {
            known = _empty.Count;
            foreach (var (name, part) in order)
                if (!_empty.Contains(name) && MayBeEmpty(part))
                    _empty.Add(name);
        }
        foreach (var name in rules.Keys)
            OfRule(name);
    }

    public bool MayBeEmpty(GbnfPart part) => part switch
    {
        GbnfText text => text.Bytes.Length == 0,
        GbnfCharacter => false,
        GbnfName name => _empty.Contains(name.Name),
        GbnfSequence sequence => sequence.Parts.All(MayBeEmpty),
        GbnfChoice choice => choice.Alternatives.Any(MayBeEmpty),
        GbnfRepetition repetition => repetition.Least == 0 || MayBeEmpty(repetition.Part),
        _ => throw new InvalidOperationException($"{part.GetType()} is not part of a grammar."),
    };

    private (int Ways, int Within) OfRule(string name)
    {
        if (_known.TryGetValue(name, out var known))
            return known;
        if (!_open.Add(name))
            throw new GbnfException($"the rule '{name}' begins with itself (left recursion); put something before it, or write a repetition");
        if (_open.Count > MostWithin)
            throw TooDeep(name);
        var (ways, within) = Of(_rules[name]);
        _open.Remove(name);
        if (ways > MostWays)
            throw new GbnfException($"the rule '{name}' can begin in more than {MostWays} ways");
        return within < MostWithin ? _known[name] = (ways, within + 1) : throw TooDeep(name);
    }

    private (int Ways, int Within) Of(GbnfPart part) => part switch
    {
        GbnfName name => OfRule(name.Name),
        GbnfRepetition repetition => Of(repetition.Part),
        GbnfSequence sequence => Sum(Beginning(sequence)),
        // Texts beside each other are read as one.
        GbnfChoice choice => Sum(choice.Alternatives.Where(a => a is not GbnfText).Append(new GbnfText([]))),
        _ => (1, 0),
    };

    private (int Ways, int Within) Sum(IEnumerable<GbnfPart> parts)
    {
        var (ways, within) = (0, 0);
        foreach (var part in parts)
        {
            var (more, deeper) = Of(part);
            (ways, within) = (Math.Min(MostWays + 1, ways + more), Math.Max(within, deeper));
        }
        return (ways, within);
    }

    /// <summary>The parts of a sequence that its text can begin with.</summary>
    public IEnumerable<GbnfPart> Beginning(GbnfSequence sequence)
    {
        foreach (var part in sequence.Parts)
        {
            yield return part;
            if (!MayBeEmpty(part))
                yield break;
        }
    }

    private static GbnfException TooDeep(string name) => new($"the rule '{name}' begins with more than {MostWithin} nested rules");
}
