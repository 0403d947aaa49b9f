using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;

namespace Mesh.Grammar.Gbnf;

/// <summary>
/// Compiles a grammar in llama.cpp's notation to rules over bytes. A rule reads one byte at least; what may be empty is an <see cref="OptionalRule"/>
/// around the texts that are not.
/// </summary>
public sealed class GbnfCompiler
{
    public const string Root = "root";
    private const int LongestText = 1 << 16;

    private readonly GbnfBeginnings _beginnings;
    private readonly Dictionary<GbnfPart, Rule> _compiled = [];
    private readonly Dictionary<string, GbnfRule> _rules;
    private GbnfRule _current;

    private GbnfCompiler(IReadOnlyDictionary<string, GbnfPart> rules)
    {
        _beginnings = new(rules);
        _rules = rules.Keys.ToDictionary(name => name, _ => new GbnfRule());
        _current = _rules[Root];
        foreach (var (name, part) in rules)
        {
            _current = _rules[name];
            _current.Some.Alternatives.Add(Some(part));
        }
        GbnfRule.Measure(_rules.Values);
    }

    /// <param name="path">The field that holds it, for errors.</param>
    /// <exception cref="GrammarException">It is malformed, too large, or begins with itself.</exception>
    public static Rule Compile(string grammar, string path)
    {
        try
        {
            if (grammar.Length > LongestText)
                throw new GbnfException($"it has more than {LongestText} characters");
            var rules = GbnfParser.Parse(grammar);
            var root = new GbnfCompiler(rules).Whole(rules[Root]);
            return root.MinBytes >= Rule.Endless ? throw new GbnfException($"the rule '{Root}' can never finish")
                : root.MinDepth > JsonThread.MaxDepth / 2 ? throw new GbnfException($"the texts of the rule '{Root}' are nested too deeply")
                : root;
        }
        catch (GbnfException e)
        {
            throw new GrammarException(path, $"Invalid '{path}': {e.Message}.", "invalid_grammar");
        }
    }

    /// <summary>All texts of a part.</summary>
    private Rule Whole(GbnfPart part) => _beginnings.MayBeEmpty(part) ? Keep(new OptionalRule(Some(part))) : Some(part);

    /// <summary>The texts of a part that are not empty.</summary>
    private Rule Some(GbnfPart part)
    {
        if (!_compiled.TryGetValue(part, out var rule))
            _compiled[part] = rule = part switch
            {
                GbnfName name => Named(name),
                GbnfText text => Literals([text]),
                GbnfCharacter character => Keep(new CharacterRule(character.Set)),
                GbnfChoice choice => Choose(choice),
                GbnfRepetition { Most: 0 } => Literals([]),
                GbnfRepetition repetition => Keep(new RepeatRule(Some(repetition.Part), LeastOf(repetition), repetition.Most)),
                _ => Join((GbnfSequence)part),
            };
        return rule;
    }

    /// <summary>Where the part may be empty, the others of them are.</summary>
    private int LeastOf(GbnfRepetition repetition) => _beginnings.MayBeEmpty(repetition.Part) ? 1 : repetition.Least;

    private UnionRule Named(GbnfName name)
    {
        _rules[name.Name].Users.Add(_current);
        return _rules[name.Name].Some;
    }

    private Rule Choose(GbnfChoice choice)
    {
        var union = new UnionRule();
        union.Alternatives.Add(Literals(choice.Alternatives.OfType<GbnfText>()));
        union.Alternatives.AddRange(choice.Alternatives.Where(a => a is not GbnfText).Select(Some));
        return Keep(union);
    }

    /// <summary>One alternative for each part that the text can begin with, from the last one on: each goes on with what the later ones go on with.</summary>
    private Rule Join(GbnfSequence sequence)
    {
        var union = new UnionRule();
        var first = _beginnings.Beginning(sequence).Count() - 1;
        Rule[] rest = [.. sequence.Parts.Skip(first + 1).Select(Whole)];
        for (; first >= 0; first--)
        {
            var tail = rest.Length > 1 ? Keep(new SequenceRule { Parts = rest }) : rest.SingleOrDefault();
            var part = sequence.Parts[first];
            union.Alternatives.Add(tail is null ? Some(part) : Keep(new SequenceRule { Parts = [Some(part), tail] }));
            rest = tail is null ? [Whole(part)] : [Whole(part), tail];
        }
        return union.Alternatives.Count == 1 ? union.Alternatives[0] : Keep(union);
    }

    private Rule Literals(IEnumerable<GbnfText> texts) => Keep(new LiteralRule(texts.Select(t => t.Bytes).Where(b => b.Length > 0)));

    private Rule Keep(Rule rule)
    {
        _current.Parts.Add(rule);
        return rule;
    }
}
