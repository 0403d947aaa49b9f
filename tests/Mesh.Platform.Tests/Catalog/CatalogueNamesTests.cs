using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Platform.Tests.Catalog;

public sealed class CatalogueNamesTests : IDisposable
{
    private const string Experts = """{ "experts": [ { "path": "a.gguf", "aliases": ["small"] }, { "path": "b.gguf", "name": "Heron:4B" } ] }""";

    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-names-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_consensus_also_names_the_models_of_servers_and_reaches_a_router_without_the_file()
    {
        var catalogue = Read(Experts, """
            { "experts": [ { "path": "server:http://localhost:1" } ],
              "ensembles": [ { "name": "panel", "experts": ["SMALL", "qwen3:8b"], "consensus": true, "weights": { "SMALL": 0.4 }, "escalate": "heron:4b" } ] }
            """);
        var (members, escalate) = SentCatalogue.Parse(SentCatalogue.Of("", catalogue).ToJson()).ToCatalogue().Ensembles.Single().Consensus!;
        Assert.Equal([new("small", 0.4m), new("qwen3:8b")], members);
        Assert.Equal("Heron:4B", escalate);
    }

    [Fact]
    public void A_race_of_an_expert_a_server_or_an_ensemble_reaches_a_router_without_the_file()
    {
        var catalogue = Read("""{ "ensembles": [ { "name": "mesh", "aliases": ["all"] } ] }""", """
            { "experts": [ { "path": "a.gguf", "race": 4 }, { "path": "server:http://localhost:1", "race": 3 } ],
              "ensembles": [ { "name": "mesh", "race": 2 } ] }
            """);
        var received = SentCatalogue.Parse(SentCatalogue.Of("", catalogue).ToJson()).ToCatalogue();
        Assert.Equal([4, 3, 2], received.Experts.Select(spec => spec.Race).Append(received.Ensembles.Single().Race));
    }

    [Fact]
    public void An_ensemble_names_experts_of_the_whole_list_by_name_id_or_alias()
    {
        var catalogue = Read("""
            { "ensembles": [ { "name": "both", "experts": ["SMALL", "Heron:4B"], "aliases": ["pair"], "description": "Two." },
                             { "name": "one", "experts": ["heron-4b"] }, { "name": "mesh", "aliases": ["gpt-4o"] } ] }
            """, Experts, """{ "ensembles": [ { "name": "mesh", "aliases": ["default"] } ] }""");

        Assert.Equal(["both a,heron-4b pair Two.", "one heron-4b  ", "mesh  gpt-4o,default "],
            catalogue.Ensembles.Select(e => $"{e.Name} {string.Join(',', e.Experts)} {string.Join(',', e.Aliases)} {e.Description}"));
        Assert.Equal(["small"], catalogue.Experts[0].Aliases);
    }

    [Fact]
    public void An_ensemble_follows_an_expert_of_its_file_that_is_renamed() => Assert.Equal(
        [ExpertId.Parse("a-2")], Read(Experts, """{ "experts": [ { "path": "x/a.gguf" } ], "ensembles": [ { "name": "e", "experts": ["a"] } ] }""").Ensembles[0].Experts);

    [Fact]
    public void Names_that_were_valid_before_there_were_aliases_stay_valid() =>
        Assert.Equal(3, Read("""{ "experts": [ { "path": "mesh.gguf" }, { "path": "a.gguf", "name": "X" }, { "path": "a.gguf", "name": "x" } ] }""").Experts.Count);

    [Theory]
    [InlineData("\"keep_alive\": \"5m\"", 300.0), InlineData("\"keepAlive\": 0", 0.0), InlineData("\"keep_alive\": -1", -0.001), InlineData("\"keep_alive\": null", null)]
    public void Keep_alive_is_read_in_both_spellings(string field, double? seconds) =>
        Assert.Equal(seconds, Read($$"""{ "experts": [ { "path": "a.gguf", {{field}} } ] }""").Experts[0].KeepAlive?.TotalSeconds);

    [Theory]
    [InlineData("\"aliases\": [\"Mesh\"]", "aliases[0]", "default ensemble")]
    [InlineData("\"aliases\": [\"x\", \"heron:4b\"]", "aliases[1]", "the expert 'Heron:4B'")]
    [InlineData("\"aliases\": [\"Small\"]", "aliases[0]", "an alias of 'a'")]
    [InlineData("\"aliases\": [null]", "aliases[0]", "not a valid name")]
    [InlineData("\"aliases\": \"x\"", "aliases", "list")]
    [InlineData("\"keep_alive\": \"soon\"", "keep_alive", "\"soon\"")]
    [InlineData("\"keep_alive\": \"\\ud800\"", "keep_alive", "seconds")]
    [InlineData("\"keepAlive\": true", "keepAlive", "seconds")]
    [InlineData("\"keepAlive\": 1, \"keep_alive\": 1", "", "both")]
    public void A_wrong_entry_is_refused_with_the_place_and_the_cause(string fields, string field, string cause) =>
        AssertRefused($$"""{ "experts": [ { "path": "c.gguf", {{fields}} } ] }""", $"experts[0].{field}", cause);

    [Theory]
    [InlineData("null", "", "null")]
    [InlineData("""{ "experts": ["a"] }""", "", "name")]
    [InlineData("""{ "name": "A", "experts": ["a"] }""", "name", "the expert 'a'")]
    [InlineData("""{ "name": "MESH", "experts": ["a"] }""", "name", "default ensemble")]
    [InlineData("""{ "name": "mesh", "experts": ["a"] }""", "experts", "only takes aliases")]
    [InlineData("""{ "name": "e" }""", "experts", "no expert")]
    [InlineData("""{ "name": "e", "experts": [] }""", "experts", "no expert")]
    [InlineData("""{ "name": "e", "experts": ["a", "c"] }""", "experts[1]", "The experts are a, Heron:4B.")]
    [InlineData("""{ "name": "e", "experts": ["a", "small"] }""", "experts[1]", "once")]
    [InlineData("""{ "name": "e", "experts": ["a"], "aliases": ["E"] }""", "aliases[0]", "an ensemble")]
    [InlineData("""{ "name": "mesh", "consensus": true }""", "consensus", "default ensemble")]
    [InlineData("""{ "name": "e", "experts": ["a"], "consensus": true, "race": 2 }""", "race", "needs every answer")]
    [InlineData("""{ "name": "e", "experts": ["a"], "escalate": "a" }""", "escalate", "needs")]
    [InlineData("""{ "name": "e", "experts": ["a", "c"], "consensus": true }""", "experts[1]", "no such expert")]
    [InlineData("""{ "name": "e", "experts": ["a"], "consensus": true, "escalate": "c" }""", "escalate", "no such expert")]
    [InlineData("""{ "name": "e", "experts": ["a"], "consensus": true, "escalate": "E" }""", "escalate", "a consensus itself")]
    [InlineData("""{ "name": "e", "experts": ["a"], "consensus": true, "weights": { "b": 1 } }""", "weights", "names 'b'")]
    [InlineData("""{ "name": "e", "experts": ["a"], "consensus": true, "weights": { "a": -1 } }""", "weights.a", "from 0")]
    [InlineData("""{ "name": "e", "experts": ["a"], "consensus": true, "weights": { "a": "0,7" } }""", "weights.a", "such as 0.7")]
    public void So_is_a_wrong_ensemble(string ensemble, string field, string cause) => AssertRefused($$"""{ "ensembles": [ {{ensemble}} ] }""", $"ensembles[0].{field}", cause);

    private void AssertRefused(string second, string place, string cause)
    {
        var message = Assert.Throws<CatalogException>(() => Read(Experts, second)).Message;
        Assert.All(["1.json", $"'{place.TrimEnd('.')}'", cause], part => Assert.Contains(part, message));
    }

    private Catalogue Read(params string[] files)
    {
        foreach (var (i, json) in files.Index())
            File.WriteAllText(Path.Combine(_folder, $"{i}.json"), json);
        return ModelCatalog.ReadAll(string.Join(';', files.Select((_, i) => $"{i}.json")), _folder);
    }
}
