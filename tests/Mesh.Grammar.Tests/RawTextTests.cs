using System.Text;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Patterns;
using Mesh.Grammar.Rules;

namespace Mesh.Grammar.Tests;

public sealed class RawTextTests
{
    private static readonly byte[] End = "</p>"u8.ToArray();

    [Theory, InlineData("é"), InlineData("€"), InlineData("😀")]
    public void No_character_begins_behind_the_greatest_length(string character)
    {
        var rule = new RawTextRule(0, 2, End);
        Assert.True(Grammar.Accepts(rule, $"a{character}</p>", isExact: false));
        Assert.False(Begins(rule, [.. "ab"u8, Encoding.UTF8.GetBytes(character)[0]]));
    }

    [Fact]
    public void No_character_begins_that_the_pattern_lacks()
    {
        var languages = new Languages();
        var rule = new RawTextRule(new PatternAutomaton(PatternParser.Parse("^[aé€😀]+$", languages), languages), End);
        Assert.True(Grammar.Accepts(rule, "aé€😀</p>", isExact: false));
        Assert.False(Begins(rule, [.. "я"u8[..1]]));
        Assert.False(Begins(rule, [.. "→"u8[..2]]));
    }

    private static bool Begins(Rule rule, byte[] bytes) => bytes.All(new JsonMachine(rule).Feed);
}
