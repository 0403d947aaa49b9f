using System.Text.Json;
using Mesh.Contracts.Texts;

namespace Mesh.Contracts.Tests.Texts;

public sealed class JsonFileTests
{
    [Fact]
    public void Comments_trailing_commas_and_a_null_that_is_allowed_are_read() =>
        Assert.Equal(["a"], JsonFile.Parse<Sample>("// mine\n{\"names\": [\"a\",], \"parts\": null,}", JsonSerializerOptions.Web)!.Names);

    [Theory]
    [InlineData("""{"Names": null}""", "Names")]
    [InlineData("""{"names": ["a", null]}""", "names[1]")]
    [InlineData("""{"parts": {"a": null}}""", "parts.a")]
    [InlineData("""{"parts": {"a": {"names": null}}}""", "parts.a.names")]
    public void A_null_in_place_of_a_value_is_named(string json, string place) =>
        Assert.Equal($"'{place}' is null; it must have a value.", JsonFault.Of(Assert.Throws<JsonException>(() => JsonFile.Parse<Sample>(json, JsonSerializerOptions.Web)), json));

    private sealed record Sample(string[] Names, Dictionary<string, Sample>? Parts);
}
