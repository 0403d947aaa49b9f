using System.Text.Json;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;

namespace Mesh.Contracts.Tests.Documents;

public sealed class AttributeFilterTests
{
    private static readonly JsonElement Attributes = JsonElement.Parse("""{"year":2026,"team":"hr","draft":false,"day":"2026-03-01"}""");

    [Theory]
    [InlineData("eq", "year", "2026.0", true), InlineData("eq", "year", "\"2026\"", false), InlineData("eq", "draft", "false", true)]
    [InlineData("ne", "team", "\"hr\"", false), InlineData("ne", "none", "1", true), InlineData("eq", "none", "1", false)]
    [InlineData("gt", "year", "2026", false), InlineData("gte", "year", "2026", true), InlineData("lt", "day", "\"2026-10-01\"", true)]
    [InlineData("lte", "none", "1", false), InlineData("lte", "team", "1", false)]
    [InlineData("in", "team", """["it","hr"]""", true), InlineData("nin", "team", """["it","hr"]""", false), InlineData("in", "team", "[]", false)]
    public void A_comparison_holds_only_between_values_of_one_type(string type, string key, string value, bool matches) =>
        Assert.Equal(matches, Read($$"""{"type":"{{type}}","key":"{{key}}","value":{{value}}}""").Matches(Attributes));

    [Theory, InlineData("and", false), InlineData("or", true)]
    public void Filters_are_combined(string type, bool matches) => Assert.Equal(matches, Read($$"""
        {"type":"{{type}}","filters":[{"type":"eq","key":"team","value":"it"},{"type":"and","filters":[{"type":"gt","key":"year","value":1}]}]}
        """).Matches(Attributes));

    [Theory]
    [InlineData("""{"key":"a","value":1}""", "type"), InlineData("""{"type":"eq","key":"a","value":[1]}""", "value")]
    [InlineData("""{"type":"in","key":"a","value":1}""", "value"), InlineData("""{"type":"or","filters":[{"type":"eq","value":1}]}""", "filters[0].key")]
    public void A_wrong_filter_is_refused_with_its_field(string json, string field) =>
        Assert.Equal(field, Assert.Throws<ApiException>(() => Read(json)).Parameter);

    private static AttributeFilter Read(string json) => AttributeFilter.Read(new(JsonElement.Parse(json)));
}
