using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Platform.Tests.Catalog;

public sealed class CatalogueFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-catalogue-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("null", "'experts'")]
    [InlineData("[]", "an object")]
    [InlineData("""{ "experts": null }""", "'experts'")]
    [InlineData("""{ "experts": {} }""", "'experts'")]
    [InlineData("""{ "experts": [ { "path": "a.gguf" }, null ] }""", "'experts[1]'")]
    [InlineData("""{ "experts": [ "a.gguf" ] }""", "'experts[0]'")]
    [InlineData("""{ "experts": [ { "path": null } ] }""", "'experts[0].path'")]
    [InlineData("""{ "experts": [ { "path": "a\u0000" } ] }""", "'experts[0].path'")]
    [InlineData("""{ "experts": [ { "path": "https://other.example/a.gguf" } ] }""", "'experts[0].path'")]
    public void A_wrong_catalogue_is_refused_with_its_name_and_the_place(string json, string place)
    {
        var message = Assert.Throws<CatalogException>(() => Read(json)).Message;
        Assert.Contains("experts.json", message);
        Assert.Contains(place, message);
    }

    [Theory]
    [InlineData("name", "7"), InlineData("name", "\"\""), InlineData("name", "\"a\\nb\""), InlineData("name", "\"\\ud800\"")]
    [InlineData("draft", "\" \""), InlineData("draft", "[]")]
    [InlineData("adapters", "[null]"), InlineData("adapters", "[{}]"), InlineData("adapters", """[{"path": null}]"""), InlineData("adapters", "\"a.gguf\"")]
    [InlineData("adapters", """[{"path": "a", "scale": null}]"""), InlineData("adapters", """[{"path": "a", "scale": 1e99}]""")]
    [InlineData("gpuLayers", "\"all\""), InlineData("threads", "1.5"), InlineData("contextLength", "true"), InlineData("description", "{}")]
    [InlineData("chat_template", "\"\""), InlineData("chat_template", "\".\""), InlineData("chat_template", "\"absent\"")]
    [InlineData("replicas", "0"), InlineData("replicas", "65"), InlineData("replicas", "1.5"), InlineData("replicas", "\"2\"")]
    [InlineData("examples", "\"a\""), InlineData("examples", """["a"]"""), InlineData("examples", """["a", "b", "c", "d", null]"""), InlineData("examples", "[1]")]
    [InlineData("race", "0"), InlineData("race", "17"), InlineData("race", "true")]
    [InlineData("split", "0"), InlineData("split", "17"), InlineData("split", "\"yes\"")]
    [InlineData("split", """true, "replicas": 2"""), InlineData("split", """3, "adapters": [ { "path": "b.gguf" } ]""")]
    public void So_is_a_wrong_field(string field, string value) =>
        A_wrong_catalogue_is_refused_with_its_name_and_the_place($$"""{ "experts": [ { "path": "a.gguf", "{{field}}": {{value}} } ] }""", $"'experts[0].{field}");

    [Fact]
    public void It_is_read_as_people_save_it_and_null_leaves_an_optional_field_out()
    {
        const string Json = "// mine\r\n{ \"experts\": [ { \"path\": \"a.gguf\", /* later */ \"name\": null, \"draft\": null, \"adapters\": null, \"threads\": null, },\r\n], }";
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
            Assert.Equal("a", Assert.Single(Read(Json, encoding)).Id.Value);
    }

    [Fact]
    public void A_name_that_is_no_id_gets_one_and_takes_no_other_experts()
    {
        string[] names = ["Heron-4B:Q8_0", "acme/Heron-4B", "heron-4b-q8_0", "acme/Heron-4B"];
        var specs = Read(JsonSerializer.Serialize(new { experts = names.Select(name => new { name, path = "a.gguf" }) }));
        Assert.Equal(["heron-4b-q8_0-2", "acme-heron-4b", "heron-4b-q8_0", "acme-heron-4b-2"], specs.Select(s => s.Id.Value));
        Assert.Equal([names[0], names[1], null, null], specs.Select(s => s.GivenName));
        Assert.DoesNotContain("Heron", JsonSerializer.Serialize(specs));
    }

    [Fact]
    public void A_name_that_cannot_be_taken_is_refused_with_the_rule() =>
        Assert.Contains("1 to 128 characters", Assert.Throws<CatalogException>(() => Read("""{ "experts": [ { "name": "../x", "path": "a.gguf" } ] }""")).Message);

    [Theory, InlineData("true", 2), InlineData("false", 1), InlineData("5", 5), InlineData("null", null)]
    public void A_split_is_a_number_of_stages_that_is_written_only_where_it_is_given(string split, int? stages)
    {
        var specs = Read($$"""{ "experts": [ { "path": "a.gguf", "split": {{split}} } ] }""");
        Assert.Equal(stages, SentCatalogue.Parse(SentCatalogue.Of("", new(specs, [])).ToJson()).ToCatalogue().Experts[0].Stages);
        Assert.Equal(stages is not null, JsonSerializer.Serialize(specs).Contains("Stages", StringComparison.Ordinal));
    }

    [Fact]
    public void The_number_of_replicas_reaches_a_router_that_has_no_catalogue()
    {
        var specs = Read("""{ "experts": [ { "path": "a.gguf", "replicas": 3 }, { "path": "b.gguf", "replicas": 1 }, { "path": "c.gguf", "replicas": null } ] }""");
        Assert.Equal([3, 1, 1], SentCatalogue.Parse(SentCatalogue.Of("", new(specs, [])).ToJson()).ToCatalogue().Experts.Select(spec => spec.Replicas));
        Assert.DoesNotContain("replicas", JsonSerializer.Serialize(specs[1]), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void The_default_of_reasoning_reaches_a_router_and_changes_nothing_that_is_stored()
    {
        var specs = Read("""{ "experts": [ { "path": "a.gguf", "reasoning": false }, { "path": "b.gguf" } ] }""");
        var received = SentCatalogue.Parse(SentCatalogue.Of("", new(specs, [])).ToJson()).ToCatalogue();
        Assert.Equal([false, null], received.Experts.Select(spec => spec.ThinksUnasked));
        Assert.Equal(JsonSerializer.Serialize(specs[0] with { ThinksUnasked = null }), JsonSerializer.Serialize(specs[0]));
    }

    [Fact]
    public void Examples_reach_a_router_that_has_no_catalogue()
    {
        var specs = Read("""{ "experts": [ { "path": "a.gguf", "examples": ["a", "b", "c", "d", "e"] }, { "path": "b.gguf" } ] }""");
        Assert.Equal([5, null], SentCatalogue.Parse(SentCatalogue.Of("", new(specs, [])).ToJson()).ToCatalogue().Experts.Select(spec => spec.Examples?.Count));
    }

    [Fact]
    public void Addresses_become_names()
    {
        var spec = Assert.Single(Read("""{ "experts": [ { "path": "https://huggingface.co/ada/tiny/resolve/main/a.gguf?download=true", "draft": "hf.co/ada/small:Q8_0" } ] }"""));
        Assert.Equal(("a", "hf:ada/tiny/a.gguf", "hf:ada/small:Q8_0"), (spec.Id.Value, spec.ModelPath, spec.DraftModelPath));
    }

    private IReadOnlyList<ExpertSpec> Read(string json, Encoding? encoding = null)
    {
        File.WriteAllText(Path.Combine(_folder, "experts.json"), json, encoding ?? Encoding.ASCII);
        return ModelCatalog.Read("experts.json", _folder);
    }
}
