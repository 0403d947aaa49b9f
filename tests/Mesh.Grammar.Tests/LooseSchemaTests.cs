using System.Text.Json;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Schemas;

namespace Mesh.Grammar.Tests;

/// <summary>Schemas that are not strict lose what cannot be enforced, and no more.</summary>
public sealed class LooseSchemaTests
{
    [Theory]
    [InlineData("""{"type":"string","pattern":"^\\b[A-Z]{2}\\b$"}""", "\"any\"", "3")]
    [InlineData("""{"type":"string","pattern":"(?P<x>a","maxLength":3}""", "\"any\"", "\"long\"")]
    [InlineData("""{"type":"array","items":{"type":"object"},"uniqueItems":true}""", "[{},{}]", "3")]
    [InlineData("""{"type":"array","items":{"type":"string","pattern":"(a)\\1"},"maxItems":1}""", "[\"b\"]", "[\"b\",\"b\"]")]
    [InlineData("""{"type":"object","properties":{"b":{"type":"integer"}},"unevaluatedProperties":false}""", "{\"b\":1}", "{\"b\":true}")]
    [InlineData("""{"oneOf":[{"type":"string","pattern":"\\bx"},{"type":"integer"}]}""", "\"y\"", "true")]
    [InlineData("""{"type":"string","not":{"pattern":"\\bx"}}""", "\"y\"", "3")]
    [InlineData("""{"type":"integer","minimum":"5"}""", "4", "\"4\"")]
    [InlineData("""{"type":"string","required":true,"enum":[]}""", "\"y\"", "3")]
    [InlineData("""{"type":"object","patternProperties":{"\\bx":{"type":"integer"}},"additionalProperties":false}""", "{\"x\":1}", "3")]
    [InlineData("""{"type":"int"}""", "3", null)]
    [InlineData("""{"$ref":"https://example.org/other.json"}""", "3", null)]
    [InlineData("""{"$ref":"#/$defs/gone"}""", "3", null)]
    [InlineData("\"string\"", "3", null)]
    [InlineData("null", "3", null)]
    public void One_property_is_loosened_and_the_other_is_kept(string property, string fits, string? fitsNot)
    {
        var rule = Compile($$$"""{"type":"object","properties":{"a":{{{property}}},"z":{"type":"string","pattern":"^z$"}},"required":["a","z"]}""");
        Assert.True(Grammar.Accepts(rule, $$"""{"a":{{fits}},"z":"z"}"""));
        Assert.False(Grammar.Accepts(rule, $$"""{"a":{{fits}},"z":"y"}"""));
        Assert.False(fitsNot is not null && Grammar.Accepts(rule, $$"""{"a":{{fitsNot}},"z":"z"}"""));
    }

    [Fact]
    public void With_many_faults_the_fields_and_their_types_are_kept()
    {
        var properties = string.Join(',', Enumerable.Range(0, 40).Select(i => $$"""  "p{{i}}":{"type":"string","pattern":"\\bx"}  """));
        var rule = Compile($$"""{"type":"object","properties":{{{properties}}},"required":["p39"]}""");
        Assert.Equal((true, false, false), (Grammar.Accepts(rule, """{"p39":"y"}"""), Grammar.Accepts(rule, """{"p39":3}"""), Grammar.Accepts(rule, "{}")));
    }

    [Fact]
    public void Bounds_that_contradict_each_other_are_left_out()
    {
        var rule = Compile("""{"properties":{"a":{"type":"integer","minimum":5,"maximum":3}},"required":["a"]}""");
        Assert.Equal((true, false), (Grammar.Accepts(rule, """{"a":4}"""), Grammar.Accepts(rule, """{"a":"4"}""")));
    }

    [Theory, InlineData("""{"type":"string"}"""), InlineData("false"), InlineData("""{"$ref":"#"}"""), InlineData("""{"type":"object","type":"dict"}""")]
    public void Arguments_are_an_object_whatever_the_schema_says(string schema) =>
        Assert.Equal((true, false), (Grammar.Accepts(Compile(schema), "{}"), Grammar.Accepts(Compile(schema), "3")));

    private static Rule Compile(string schema) => LooseSchema.CompileArguments(JsonElement.Parse(schema), "tools[0].parameters");
}
