using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Catalog;

public sealed class ModelStoresTests : IDisposable
{
    private const string Library = "registry.ollama.ai/library";

    private readonly TemporaryFolder _home = new();
    private readonly Dictionary<string, string> _variables = [];

    // The variable keeps the folder of a service on this machine out of the tests.
    public ModelStoresTests() => _variables["OLLAMA_MODELS"] = $"\"{At(".ollama/models")}\"";

    public void Dispose() => _home.Dispose();

    [Fact]
    public void Ollamas_models_have_the_names_that_it_lists_and_tags_of_one_blob_are_one_expert()
    {
        Pull($"{Library}/heron/latest", ("model", 'a'), ("template", 'f'));
        Pull($"{Library}/heron/3b", ("model", 'a'), ("projector", 'e'));
        Pull("hf.co/ada/Wren-GGUF/Q4_K_M", ("model", 'b'));
        Pull("registry.ollama.ai/sam/tuned/latest", ("model", 'a'), ("adapter", 'c'));
        var before = Directory.GetFileSystemEntries(_home.Path, "*", SearchOption.AllDirectories);

        Assert.Equal(["heron:3b heron:latest heron", "hf.co/ada/Wren-GGUF:Q4_K_M", "sam/tuned:latest sam/tuned"], Names("ollama:"));
        var tuned = ModelCatalog.Read("ollama:", _home.Path, Variable)[2];
        Assert.Equal((Blob('a'), Blob('c')), (tuned.ModelPath, Assert.Single(tuned.Adapters).Path));
        Assert.Equal(before, Directory.GetFileSystemEntries(_home.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public void A_projector_layer_is_found_for_a_name_and_for_the_path_of_the_weights_even_if_its_file_is_gone()
    {
        Pull($"{Library}/heron/3b", ("model", 'a'));
        Pull($"{Library}/heron/latest", ("model", 'a'), ("projector", 'e'));
        Pull($"{Library}/wren/latest", ("model", 'b'));
        File.Delete(Blob('e'));

        Assert.Equal([Blob('e'), null], ModelCatalog.Read("ollama:", _home.Path, Variable).Select(spec => spec.ProjectorPath));
        Assert.Equal((Blob('e'), null), (ProjectorFiles.Of(Blob('a')), ProjectorFiles.Of(Blob('b'))));
    }

    [Fact]
    public void Each_tag_has_its_own_layers_and_what_does_not_apply_is_named()
    {
        Pull($"{Library}/heron/latest", ("model", 'a'), ("template", 'f'));
        Pull($"{Library}/wren/latest", ("model", 'a'), ("system", 'b'), ("params", 'c'));
        Write(Blob('c'), """{ "num_predict": 3, "top_k": 1, "seed": 7, "stop": ["a", ""], "mirostat": 2, "temperature": 9 }""");

        var catalogue = ModelCatalog.ReadAll("ollama:", _home.Path, Variable);

        var tags = Assert.Single(SentCatalogue.Parse(SentCatalogue.Of("", catalogue).ToJson()).ToCatalogue().Experts).Tags;
        Assert.Equal([null, "x"], tags.Select(tag => tag.System));
        var given = tags[1].Parameters;
        Assert.Equal((3, 7, new() { TopK = 1 }, "a"), (given.MaxTokens, given.Seed, given.Sampling, Assert.Single(given.Stops)));
        Assert.Collection(
            ModelCatalog.Notices("ollama:", _home.Path, Variable),
            line => Assert.Matches("'heron:latest'.* TEMPLATE", line), line => Assert.Matches("'wren:latest'.*: mirostat, temperature.$", line));
        Assert.DoesNotContain("tags", JsonSerializer.Serialize(catalogue.Experts), StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("params", "[1]"), InlineData("params", """{"stop":["\ud800"]}"""), InlineData("messages", """[{"role":"<x>","content":""}]"""), InlineData("system", null)]
    public void A_tag_is_not_served_without_a_layer_that_changes_its_answers(string type, string? text)
    {
        Pull($"{Library}/heron/latest", ("model", 'a'), (type, 'b'));
        File.Delete(Blob('b'));
        if (text is not null)
            Write(Blob('b'), text);

        Assert.Contains("Pull it again", Refusal("ollama:"));
    }

    [Theory]
    [InlineData("{{ template \"x\" }}{{ .Prompt }}", "it uses 'template'"), InlineData("{{ if .Prompt }}", "lacks an 'end'"), InlineData("{{ .Prompt }}{{ end }}", "too many")]
    [InlineData("{{ .Prompt ", "cannot be read"), InlineData("{{ $x }}{{ .Prompt }}", "does not declare"), InlineData("Hello", "no place for the prompt")]
    public void A_template_that_cannot_be_translated_is_named(string template, string why)
    {
        Pull($"{Library}/heron/latest", ("model", 'a'), ("template", 'b'));
        File.WriteAllBytes(Blob('a'), [.. "GGUF"u8, 3, .. new byte[19]]);
        Write(Blob('b'), template);

        Assert.Null(Assert.Single(ModelCatalog.Read("ollama:", _home.Path, Variable)).ChatTemplate);
        Assert.Contains(why, Assert.Single(ModelCatalog.Notices("ollama:", _home.Path, Variable)));
    }

    [Fact]
    public void An_entry_picks_one_model_or_another_folder()
    {
        Pull($"{Library}/heron/latest", ("model", 'a'));
        Pull("hf.co/ada/wren/Q8_0", ("model", 'b'));

        Assert.Equal(["heron:latest heron"], Names("Ollama:HERON"));
        Assert.Equal(["hf.co/ada/wren:Q8_0", "heron:latest heron"], Names("ollama:hf.co/ada/wren:q8_0;ollama:"));
        Assert.Contains("It has heron:latest, hf.co/ada/wren:Q8_0.", Refusal("ollama:heron:1b"));
        _variables["OLLAMA_MODELS"] = At("elsewhere");
        Assert.All(["ollama:./.ollama", "ollama:~/.ollama/models", $"ollama:{At(".ollama/models")}"], entry => Assert.Equal(2, Names(entry).Length));
        Assert.Equal($"ollama:;ollama:sam/x;lmstudio:{At("x")}", new GivenPath(_home.Path, _home.Path).ResolveAll("ollama:;ollama:sam/x;lmstudio:./x"));
        _variables.Remove("OLLAMA_MODELS");
        Assert.Equal("heron:latest heron", Names("ollama:")[0]);
    }

    [Fact]
    public void A_model_that_cannot_be_served_is_named_and_harms_no_other()
    {
        Pull($"{Library}/good/1b", ("model", 'a'));
        Pull($"{Library}/gone/1b", ("model", 'b'));
        File.Move(Blob('b'), Blob('b') + "-partial");
        Pull($"{Library}/far/cloud");
        Pull($"{Library}/mlx/1b", ("tensor", 'c'));
        Write($".ollama/models/manifests/{Library}/broken/1b", "{ \"layers\": [");
        Write($".ollama/models/manifests/{Library}/odd/1b", """{ "layers": [null, { "mediaType": "application/vnd.ollama.image.model", "digest": "../../x" }] }""");

        Assert.Equal(["good:1b"], Names("ollama:"));
        Assert.Equal(["good:1b"], Names("ollama:gone:1b;ollama:good:1b"));
        Assert.Contains("cloud model", Refusal("ollama:far:cloud"));
        Assert.Equal(["broken:1b", "far:cloud", "gone:1b", "mlx:1b", "odd:1b"], ModelCatalog.Notices("ollama:", _home.Path, Variable).Select(line => line.Split('\'')[2]));
    }

    [Theory, InlineData("ollama:", ".ollama/models"), InlineData("ollama:heron", ".ollama/models"), InlineData("lmstudio:", ".lmstudio/models"), InlineData("lmstudio:./x", "x")]
    public void A_missing_or_empty_folder_is_named(string entry, string folder)
    {
        Assert.Contains($"'{At(folder)}' (no such folder)", Refusal(entry));
        Directory.CreateDirectory(At(folder));
        Assert.Contains($"'{At(folder)}'.", Refusal(entry));
    }

    [Fact]
    public void A_catalogue_names_them_in_ensembles_and_its_aliases_go_before_theirs()
    {
        Pull($"{Library}/heron/latest", ("model", 'a'));
        Pull($"{Library}/mesh/latest", ("model", 'b'));
        Write("mine.json", """{ "ensembles": [ { "name": "heron", "experts": ["heron:latest", "mesh:latest"] } ] }""");

        Assert.Equal(["heron:latest", "mesh:latest"], Names("mine.json;ollama:"));
    }

    [Fact]
    public void LM_Studios_models_are_called_by_their_keys()
    {
        foreach (var file in (string[])[
            "ada/Heron-4B-GGUF/Heron-4B-Q4_K_M.gguf", "ada/Heron-4B-GGUF/mmproj-F16.gguf", "ada/Wren-GGUF/wren.Q8_0.gguf", "ada/Wren-GGUF/Wren-UD-IQ2_XXS.gguf",
            "ada/Twin-GGUF/twin.gguf", "sam/Twin-GGUF/twin.gguf", "sam/Small-Embed-GGUF/e.gguf", "sam/Owl-MLX-4bit/model.safetensors", "sam/New-GGUF/downloading_n.gguf.part"])
            Write($".lmstudio/models/{file}", "x");

        Assert.Equal(
            [
                "ada/twin ada/Twin-GGUF", "heron-4b ada/Heron-4B-GGUF", "sam/twin sam/Twin-GGUF", "text-embedding-small-embed small-embed sam/Small-Embed-GGUF",
                "wren@iq2_xxs ada/Wren-GGUF@iq2_xxs", "wren@q8_0 ada/Wren-GGUF@q8_0",
            ],
            Names("lmstudio:"));
        Assert.StartsWith("heron-4b ", Assert.Single(Names("lmstudio:ada/heron-4b-gguf")));
        Assert.Contains("MLX", Assert.Single(ModelCatalog.Notices("lmstudio:", _home.Path, Variable)));
    }

    [Fact]
    public void LM_Studios_pointer_settings_and_index_are_followed()
    {
        Write(".cache/lm-studio/models/ada/old/old.gguf", "x");
        Assert.Equal(["old ada/old"], Names("lmstudio:"));

        Write(".lmstudio-home-pointer", At("moved") + "\n");
        Write("moved/settings.json", JsonSerializer.Serialize(new { downloadsFolder = At("disk"), language = "en" }));
        Write("disk/ada/Heron-GGUF/h.gguf", "x");
        Write("moved/.internal/model-index-cache.json", "{ damaged");
        Assert.Equal(["heron ada/Heron-GGUF"], Names("lmstudio:"));

        Write("moved/.internal/model-index-cache.json", """
            { "models": [ { "indexedModelIdentifier": "ada/Heron-GGUF/h.gguf", "defaultIdentifier": "heron" },
                          { "defaultIdentifier": "acme/heron", "virtual": { "concreteModelIndexedModelIdentifier": "ada/Heron-GGUF/h.gguf" } } ] }
            """);
        Assert.All(["lmstudio:", "lmstudio:./moved"], entry => Assert.Equal(["acme/heron heron ada/Heron-GGUF"], Names(entry)));
    }

    private string[] Names(string models) =>
        [.. ModelCatalog.Read(models, _home.Path, Variable).Select(spec => string.Join(' ', spec.Aliases.Prepend(spec.GivenName ?? spec.Id.Value)))];

    private string Refusal(string models) => Assert.Throws<CatalogException>(() => Names(models)).Message;

    private string? Variable(string name) => name is "HOME" or "USERPROFILE" ? _home.Path : _variables.GetValueOrDefault(name);

    private string At(string path) => Path.GetFullPath(path, _home.Path);

    private string Blob(char digit) => At($".ollama/models/blobs/sha256-{new string(digit, 64)}");

    private void Pull(string name, params (string Type, char Digit)[] layers)
    {
        foreach (var (_, digit) in layers)
            Write(Blob(digit), "x");
        var listed = layers.Select(layer => new { mediaType = $"application/vnd.ollama.image.{layer.Type}", digest = $"sha256:{new string(layer.Digit, 64)}", size = 1 });
        Write($".ollama/models/manifests/{name}", JsonSerializer.Serialize(new { schemaVersion = 2, layers = listed }));
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), text);
    }
}
