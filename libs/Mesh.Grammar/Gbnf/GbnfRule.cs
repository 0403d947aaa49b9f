using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;

namespace Mesh.Grammar.Gbnf;

/// <summary>A named rule while its grammar is compiled.</summary>
internal sealed class GbnfRule
{
    /// <summary>The texts of the rule that are not empty.</summary>
    public UnionRule Some { get; } = new();

    /// <summary>What it is made of, the smallest first.</summary>
    public List<Rule> Parts { get; } = [];

    /// <summary>Rules that name it.</summary>
    public HashSet<GbnfRule> Users { get; } = [];

    /// <summary>Measures all rules: each again whenever one that it names has changed.</summary>
    public static void Measure(IReadOnlyCollection<GbnfRule> rules)
    {
        var (open, waiting) = (new Queue<GbnfRule>(rules), new HashSet<GbnfRule>(rules));
        while (open.TryDequeue(out var rule))
        {
            waiting.Remove(rule);
            foreach (var part in rule.Parts)
                part.Measure();
            if (!rule.Some.Measure())
                continue;
            foreach (var user in rule.Users)
                if (waiting.Add(user))
                    open.Enqueue(user);
        }
    }
}
