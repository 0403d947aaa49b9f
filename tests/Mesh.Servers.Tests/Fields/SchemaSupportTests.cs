using Mesh.Contracts.Requests;
using Mesh.Servers.Fields;

namespace Mesh.Servers.Tests.Fields;

public sealed class SchemaSupportTests
{
    [Theory]
    [InlineData("minimum", """{"type":"number","minimum":1}""")]
    [InlineData("multipleOf", """{"$ref":"#/$defs/a","$defs":{"a":{"type":"integer","multipleOf":2}}}""")]
    [InlineData("multipleOf", """{"$ref":"#/other/a","other":{"a":{"type":"integer","multipleOf":2}}}""")]
    [InlineData("uniqueItems", """{"type":"array","items":{},"uniqueItems":true}""")]
    [InlineData("format", """{"properties":{"a":{"type":"string","format":"email"}}}""")]
    [InlineData("pattern", """{"type":"string","pattern":"a+"}""")]
    [InlineData("pattern", """{"type":"string","pattern":"^(?!a).*$"}""")]
    [InlineData("maxLength", """{"type":"string","pattern":"^a+$","maxLength":2}""")]
    [InlineData("required", """{"type":"object","required":["a"]}""")]
    [InlineData("oneOf", """{"oneOf":[{"type":"number"},{"type":"integer"}]}""")]
    [InlineData("properties", """{"anyOf":[{"type":"object"}],"properties":{"a":{"const":1}}}""")]
    public void A_keyword_that_would_be_ignored_is_refused_unless_the_schema_is_loose(string keyword, string schema)
    {
        Assert.Contains($"'{keyword}'", Assert.Throws<ApiException>(() => Read(schema)).Message);
        Read(schema, isLoose: true);
    }

    [Theory]
    [InlineData("""{"type":"object"}""")]
    [InlineData("""{"type":"array","items":{"$ref":"#"}}""")]
    [InlineData("""{"type":["string","null"],"maxLength":3,"format":"colour"}""")]
    [InlineData("""{"type":"object","properties":{"not":{"enum":[{"if":1}]}},"required":["not"],"additionalProperties":false}""")]
    [InlineData("""{"oneOf":[{"properties":{"a":{"const":1}},"required":["a"]},{"properties":{"a":{"const":2}},"required":["a"]}]}""")]
    public void A_schema_that_is_enforced_stays_as_it_is(string schema) => Assert.Equal(schema, Read(schema));

    [Theory, InlineData("{"), InlineData("""{"a":1,"a":2}"""), InlineData("""{"const":"\ud800"}""")]
    public void A_malformed_schema_is_a_fault_of_the_request(string schema) => Assert.Throws<ApiException>(() => Read(schema));

    private static string Read(string schema, bool isLoose = false) => SchemaSupport.Read(new("a", 1) { Schema = schema, IsSchemaLoose = isLoose }, new("Ollama")).ToJsonString();
}
