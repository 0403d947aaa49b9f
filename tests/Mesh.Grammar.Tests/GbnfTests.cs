using Mesh.Grammar.Gbnf;
using Mesh.Grammar.Machine;

namespace Mesh.Grammar.Tests;

public sealed class GbnfTests
{
    private const string Json = """
        root   ::= object
        value  ::= object | array | string | number | ("true" | "false" | "null") ws
        object ::=
          "{" ws (
                    string ":" ws value
            ("," ws string ":" ws value)*
          )? "}" ws
        array  ::= "[" ws ( value ("," ws value)* )? "]" ws
        string ::= "\"" ( [^"\\\x7F\x00-\x1F] | "\\" (["\\bfnrt] | "u" [0-9a-fA-F]{4}) )* "\"" ws
        number ::= ("-"? ([0-9] | [1-9] [0-9]{0,15})) ("." [0-9]+)? ([eE] [-+]? [0-9] [1-9]{0,15})? ws
        # Optional space: by convention, applied after literal chars
        ws ::= | " " | "\n" [ \t]{0,20}
        """;

    [Theory]
    [InlineData("root ::= \"a\"{5,5}", "aaaaa", "aaaa|aaaaaa|b|")]
    [InlineData("root ::= \"a\"{2,}", "aa|aaaaaaaa", "a|")]
    [InlineData("root ::= \"a\"{,3}", null, "")]
    [InlineData("root ::= (\"ab\" | \"ac\"){0, 2} \"d\"?", "|ab|acab|acabd|d", "ababab|dd|a")]
    [InlineData("root ::= \"\\x41\\u00e9\\U0001F600\\n\\t\\\"\\\\\"", "Aé😀\n\t\"\\", "A")]
    [InlineData("root ::= [a-cé\\]]+ [^a-zA-Z]", "aé]!|bé|b😀|c\n", "abc|!|dé!")]
    [InlineData("root ::= [^\\x00-\\x7F]", "é|ぁ|😀", "a|éé")]
    [InlineData("root ::= [-a] [a-]", "--|aa|-a", "b-|+a")]
    [InlineData("root ::= . .", "é😀|\n\n", "a|abc")]
    [InlineData("# first\nroot ::= item |\n  # more\n  \"-\" root # last\nitem ::= (\n\"x\"\n|\n\"y\" # why\n)\n", "x|-y|---x", "-|xy")]
    [InlineData("root ::= \"\"", "", "a")]
    [InlineData("root ::= (\"a\"* \"b\"*)* \"c\"", "c|aabbac|bbbc", "a|cc")]
    [InlineData("root ::= x{3}\nx ::= \"a\"?", "|a|aaa", "aaaa")]
    [InlineData("root ::= \"(\" root \")\" root |", "|()|(())()|((()())())", "(|())|)(")]
    [InlineData("root ::= ([a-z] | \"a\" | \"aa\")* \"!\"", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!", "a")]
    [InlineData("root ::= expr\r\nexpr ::= term ([-+] term)*\r\nterm ::= [0-9]+ | \"(\" expr \")\"", "1+2-30|((1)+2)-3|7", "1+|(1|1)")]
    public void A_grammar_admits_its_texts_and_no_others(string grammar, string? texts, string others)
    {
        if (texts is null)
        {
            Assert.Throws<GrammarException>(() => GbnfCompiler.Compile(grammar, "grammar"));
            return;
        }
        var rule = GbnfCompiler.Compile(grammar, "grammar");
        Assert.All(texts.Split('|'), text => Assert.True(Grammar.Accepts(rule, text), text));
        Assert.All(others.Split('|').Where(o => !texts.Split('|').Contains(o)), text => Assert.False(Grammar.Accepts(rule, text), text));
    }

    [Theory]
    [InlineData("{}", true)]
    [InlineData("{ \"a\": [1, 2.5e3, {\"b\": null}], \"\\u00e9é\": \"x\\n\" }", true)]
    [InlineData("{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":[[[1]]]}}}}}}}}", true)]
    [InlineData("{\"a\":}", false)]
    [InlineData("[1]", false)]
    public void A_grammar_of_JSON_is_read_however_deep_it_nests(string text, bool isRight) =>
        Assert.Equal(isRight, Grammar.Accepts(GbnfCompiler.Compile(Json, "grammar"), text));

    [Theory, Trait("Suite", "Full")]
    [InlineData(Json, 40)]
    [InlineData("root ::= line{2,5}\nline ::= \"- \" [^\\n]{1,40} \"\\n\"", 60)]
    [InlineData("root ::= (. | [a-z] | [a-z] [a-z])* (\"a\" | \"b\"? \"c\")", 30)]
    [InlineData("root ::= ([a-z]{1,9} \" \"?){3,12}", 30)]
    public void A_random_text_under_a_grammar_ends_in_time(string grammar, int maxTokens)
    {
        var rule = GbnfCompiler.Compile(grammar, "grammar");
        for (var seed = 0; seed < 10; seed++)
            RandomWalk.Take(rule, maxTokens, new Random(seed), grammar);
    }

    [Theory]
    [InlineData("root ::= list\nlist ::= list \"a\" | \"a\"", "'list'")]
    [InlineData("root ::= \"x\"? one\none ::= \"y\"* two\ntwo ::= (one)", "'one'")]
    [InlineData("root ::= \"a\" thing", "'thing'")]
    [InlineData("rot ::= \"a\"", "'root'")]
    [InlineData("root ::= \"a\" root", "'root'")]
    [InlineData("root ::= \"a", "not closed")]
    [InlineData("root ::= [a", "not closed")]
    [InlineData("root ::= [b-a]", "range")]
    [InlineData("root ::= (\"a\"", "')'")]
    [InlineData("root = \"a\"", "'::='")]
    [InlineData("root ::= \"a\"\n\nb ::= \"\\q\"", "line 3")]
    [InlineData("root ::= \"\\ud800\"", "D800")]
    [InlineData("root ::= \"a\"{3,2}", "{3,2}")]
    [InlineData("root ::= \"a\"{0,100000}", "2000")]
    [InlineData("root ::= \"a\"******", "repetition operators")]
    [InlineData("root ::= <think> .*", "tokens")]
    [InlineData("root ::= \"a\" )", "')'")]
    [InlineData(" ", "'root'")]
    public void A_grammar_that_cannot_be_kept_is_refused_with_the_reason(string grammar, string reason)
    {
        var error = Assert.Throws<GrammarException>(() => GbnfCompiler.Compile(grammar, "grammar"));
        Assert.Equal("grammar", error.Parameter);
        Assert.Contains(reason, error.Message);
    }

    public static TheoryData<string, string> Large => new()
    {
        { "root ::= \"" + new string('a', 70_000) + "\"", "characters" },
        { string.Concat(Enumerable.Range(0, 2000).Select(i => $"r{i} ::= \"a\"\n")), "rules" },
        { "root ::= " + new string('(', 20_000) + "\"a\"" + new string(')', 20_000), "groups" },
        { "root ::= " + string.Concat(Enumerable.Repeat("\"a\"? ", 9000)), "ways" },
        { string.Concat(Enumerable.Range(0, 30).Select(i => $"r{i} ::= r{i + 1} \"a\" | r{i + 1} \"b\"\n")) + "r30 ::= \"c\"\nroot ::= r0", "ways" },
        { string.Concat(Enumerable.Range(0, 900).Select(i => $"r{i} ::= r{i + 1} \"a\"\n")) + "r900 ::= \"c\"\nroot ::= r0", "nested rules" },
        { string.Concat(Enumerable.Range(0, 900).Select(i => $"r{i} ::= \"a\" r{i + 1} \"a\"\n")) + "r900 ::= \"c\"\nroot ::= r0", "deeply" },
    };

    [Theory]
    [MemberData(nameof(Large))]
    public void A_grammar_beyond_a_bound_is_refused(string grammar, string bound) =>
        Assert.Contains(bound, Assert.Throws<GrammarException>(() => GbnfCompiler.Compile(grammar, "grammar")).Message);

    [Fact]
    public void A_byte_takes_a_bounded_number_of_steps_however_ambiguous_the_grammar_is()
    {
        var machine = new JsonMachine(GbnfCompiler.Compile("root ::= (" + string.Concat(Enumerable.Repeat("[a-z]{0,9} ", 400)) + ")*", "grammar"));
        for (var i = 0; i < 20; i++)
        {
            var before = machine.Work;
            Assert.True(machine.Feed((byte)'a'));
            Assert.InRange(machine.Work - before, 1, 4096);
        }
    }

    [Fact, Trait("Suite", "Full")]
    public void Random_grammars_admit_what_a_simple_matcher_finds()
    {
        var random = new Random(7);
        string[] texts = [.. RandomGbnf.Texts(longest: 3)];
        var admitted = 0;
        for (var i = 0; i < 300; i++)
        {
            var grammar = new RandomGbnf(random);
            string[] expected = [.. texts.Where(grammar.Matches)];
            try
            {
                var rule = GbnfCompiler.Compile(grammar.ToString(), "grammar");
                Assert.True(expected.SequenceEqual(texts.Where(t => Grammar.Accepts(rule, t))), grammar.ToString());
            }
            catch (GrammarException e) when (e.Message.Contains("can never finish"))
            {
                Assert.Empty(expected);
            }
            admitted += expected.Length;
        }
        Assert.InRange(admitted, 500, 10_000);
    }
}
