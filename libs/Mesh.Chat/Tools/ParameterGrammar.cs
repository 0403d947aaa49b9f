using System.Text;
using System.Text.Json;
using Mesh.Chat.Text;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>Arguments that are written one by one, in the order of the schema, so that they make an object that it admits.</summary>
/// <param name="keep">Takes every rule that is made here.</param>
/// <param name="end">What comes behind the arguments.</param>
internal sealed class ParameterGrammar(ParameterForm form, TokenSpelling spelling, Func<Rule, Rule> keep, Rule end)
{
    private const int MostOthers = 16;   // properties without a name in the schema
    private readonly byte[] _after = spelling.Spell(form.After);

    public Rule Of(Rule arguments)
    {
        var any = new UnionRule();
        foreach (var rule in arguments is UnionRule union ? union.Alternatives : [arguments])
            if (rule is ObjectRule properties)
                any.Alternatives.Add(Tail(properties, 0, 0, []));
            else if (rule is LiteralRule literal)
                any.Alternatives.AddRange(literal.Texts.Select(Written));
        return keep(any);
    }

    /// <summary>The properties from <paramref name="from"/> on, when so many came.</summary>
    private Rule Tail(ObjectRule of, int from, int came, Dictionary<(int, int), Rule> known)
    {
        // How many came matters only where their number is bounded.
        var counted = of.Least > 0 || of.Most < int.MaxValue || from >= of.Properties.Count ? came : 0;
        if (known.TryGetValue((from, counted), out var tail))
            return tail;
        var any = new UnionRule();
        known[(from, counted)] = any;
        var isComplete = true;
        for (var i = from; i < of.Properties.Count && isComplete && came < of.Most; i++)
        {
            var property = of.Properties[i];
            any.Alternatives.Add(One(Text(form.Before + Name(property.Key) + form.AfterName), property.Value, Tail(of, i + 1, came + 1, known)));
            isComplete = !property.Required;
        }
        isComplete &= !of.Properties.Skip(from).Any(p => p.Required);
        if (isComplete && came < Math.Min(of.Most, of.Properties.Count + MostOthers))
            foreach (var other in of.Others)
            {
                var name = keep(new SequenceRule { Parts = [Text(form.Before), new RawTextRule(other.Key.Text, spelling.Spell(form.AfterName))] });
                any.Alternatives.Add(One(name, other.Value, Tail(of, of.Properties.Count, came + 1, known)));
            }
        if (isComplete && came >= of.Least)
            any.Alternatives.Add(end);
        return keep(any);
    }

    private Rule One(Rule name, Rule value, Rule tail)
    {
        var (texts, others) = ParameterValue.Of(value);
        var either = new UnionRule();
        foreach (var text in texts)
            either.Alternatives.Add(text switch
            {
                StringRule any => new RawTextRule(any.Least, any.Most, _after),
                PatternRule pattern => new RawTextRule(pattern.Text, _after),
                _ => new LiteralRule(((LiteralRule)text).Texts.Select(json => (byte[])[.. Raw(json), .. _after])),
            });
        foreach (var other in others)
            either.Alternatives.Add(keep(new SequenceRule { Parts = [other, new LiteralRule([_after])] }));
        return keep(new SequenceRule { Parts = [name, keep(either), tail] });
    }

    /// <summary>One object that the schema names as a whole.</summary>
    private Rule Written(byte[] json)
    {
        using var document = JsonDocument.Parse(json);
        var text = string.Concat(document.RootElement.EnumerateObject().Select(p =>
            form.Before + p.Name + form.AfterName + (p.Value.ValueKind == JsonValueKind.String ? p.Value.GetString() : p.Value.GetRawText()) + form.After));
        return text.Length == 0 ? end : keep(new SequenceRule { Parts = [Text(text), end] });
    }

    private LiteralRule Text(string markup) => new([spelling.Spell(markup)]);

    private static string Name(byte[] json) => JsonSerializer.Deserialize<string>(json)!;

    private static byte[] Raw(byte[] json) => Encoding.UTF8.GetBytes(Name(json));
}
