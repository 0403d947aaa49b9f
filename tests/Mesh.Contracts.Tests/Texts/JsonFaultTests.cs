using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;

namespace Mesh.Contracts.Tests.Texts;

public sealed class JsonFaultTests
{
    private static readonly JsonSerializerOptions Strict = new(JsonSerializerDefaults.Web)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectNullableAnnotations = true,
        Converters = { new JsonStringEnumConverter<Colour>(JsonNamingPolicy.SnakeCaseLower) },
    };

    [Theory]
    [InlineData("""{"path":"a","threads":"two"}""", "'threads' is \"two\"; it must be a whole number.")]
    [InlineData("""{"path":"a","threads":2.5}""", "'threads' is 2.5; it must be a whole number.")]
    [InlineData("""{"path":"a","share":"0,7"}""", "'share' is \"0,7\"; it must be a number such as 0.7; write 0.7.")]
    [InlineData("""{"path":"a","colour":"green"}""", "'colour' is \"green\"; it must be one of dark_red, blue.")]
    [InlineData("""{"path":["a"]}""", "'path' is [\"a\"]; it must be a string.")]
    [InlineData("""{"path":"a","parts":7}""", "'parts' is 7; it must be a list.")]
    [InlineData("""{"path":"a","parts":[1,"b"]}""", "'parts[1]' is \"b\"; it must be a whole number.")]
    [InlineData("""{"path":"a","thread":2}""", "there is no field 'thread'.")]
    [InlineData("""{"threads":2}""", "'path' is missing.")]
    [InlineData("""{"path":null}""", "'path' is null; it must have a value.")]
    [InlineData("[]", "it is []; it must be an object.")]
    [InlineData("", "it is empty.")]
    [InlineData("{\n\"path\":\"a\",\n\"share\": 0,7\n}", "line 3: '7' is an invalid start of a property name. Expected a '\"'.")]
    public void People_read_the_field_what_it_says_and_what_is_allowed(string json, string message)
    {
        var fault = Assert.ThrowsAny<JsonException>(() => JsonSerializer.Deserialize<Thing>(json, Strict));
        Assert.Equal(message, JsonFault.Of(fault, json));
    }

    private enum Colour
    {
        DarkRed,
        Blue,
    }

    private sealed record Thing
    {
        public required string Path { get; init; }
        public int? Threads { get; init; }
        public double Share { get; init; }
        public Colour Colour { get; init; }
        public IReadOnlyList<int>? Parts { get; init; }
    }
}
