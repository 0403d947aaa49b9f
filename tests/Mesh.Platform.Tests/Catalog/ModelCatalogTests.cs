using Mesh.Platform.Catalog;

namespace Mesh.Platform.Tests.Catalog;

public sealed class ModelCatalogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-catalog-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_folder_lists_its_models_in_order()
    {
        Touch("b.gguf");
        Touch("a.gguf");
        Touch("readme.md");
        Assert.Equal(["a", "b"], Names(_folder));
    }

    /// <summary>Clients and votes know experts by the names of their files, wherever those come from.</summary>
    [Theory]
    [InlineData("hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF/qwen2.5-1.5b-instruct-q4_k_m.gguf", "qwen2-5-1-5b-instruct-q4_k_m")]
    [InlineData("hf:ada/tiny/Q8_0/Tiny-00001-of-00002.gguf", "tiny-00001-of-00002")]
    [InlineData("hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF", "qwen2-5-1-5b-instruct")]
    [InlineData("hf:ada/tiny-gguf:Q8_0", "tiny-q8_0")]
    public void A_model_of_the_hub_is_called_after_its_file_or_else_its_repository(string name, string id)
    {
        var spec = ModelCatalog.Read($"{name};{Touch("a.gguf")}", _folder)[0];
        Assert.Equal((id, name), (spec.Id.Value, spec.ModelPath));
        if (name.EndsWith(".gguf", StringComparison.Ordinal))
            Assert.Equal(id, Assert.Single(ModelCatalog.Read(Touch(Path.GetFileName(name)), _folder)).Id.Value);
    }

    [Fact]
    public void A_draft_model_is_a_path_beside_the_catalogue_or_a_name_of_the_hub()
    {
        var path = Path.Combine(_folder, "catalogue.json");
        File.WriteAllText(path, """{ "experts": [ { "path": "a.gguf", "draft": "small/a.gguf" }, { "path": "b.gguf", "draft": "hf:ada/tiny" } ] }""");
        var specs = ModelCatalog.Read(path, _folder);
        Assert.Equal([Path.Combine(_folder, "small", "a.gguf"), "hf:ada/tiny"], specs.Select(s => s.DraftModelPath));
        Assert.Equal([_folder, Path.Combine(_folder, "small")], ModelCatalog.Roots(specs));
    }

    [Fact]
    public void A_catalogue_can_name_models_of_the_hub()
    {
        var path = Path.Combine(_folder, "catalogue.json");
        File.WriteAllText(path, """{ "experts": [ { "name": "one", "path": "hf:ada/tiny" }, { "path": "hf:ada/tiny/x.gguf" } ] }""");
        var specs = ModelCatalog.Read(path, _folder);
        Assert.Equal([("one", "hf:ada/tiny"), ("x", "hf:ada/tiny/x.gguf")], specs.Select(s => (s.Id.Value, s.ModelPath)));
        Assert.Empty(ModelCatalog.Roots(specs));
    }

    [Fact]
    public void An_address_stays_one_until_it_is_read_and_a_folder_of_that_name_stays_a_folder()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "hf.co", "ada", "here"));
        var here = Touch(Path.Combine("hf.co", "ada", "here", "a.gguf"));
        var models = new Platform.Paths.GivenPath(_folder, _folder).ResolveAll("https://hf.co/ada/tiny/tree/main/Q8_0; hf.co/ada/tiny:Q2_K; hf.co/ada/here");
        Assert.Equal([("tiny-q8_0", "hf:ada/tiny/Q8_0/"), ("tiny-q2_k", "hf:ada/tiny:Q2_K"), ("a", here)],
            ModelCatalog.Read(models, _folder).Select(s => (s.Id.Value, s.ModelPath)));
    }

    [Fact]
    public void A_preset_is_left_to_AppHost() =>
        Assert.Contains("mesh models list --presets", Assert.Throws<CatalogException>(() => ModelCatalog.Read($"preset:x;{Touch("a.gguf")}", _folder)).Message);

    [Fact]
    public void A_model_in_several_files_is_one_expert_by_its_first_part()
    {
        Touch("b-00002-of-00002.gguf");
        var first = Touch("b-00001-of-00002.gguf");
        var other = Touch("c-00003-of-00003.gguf");
        Touch("a.gguf");
        var missing = other.Replace("00003-of", "00001-of", StringComparison.Ordinal);
        Assert.Equal([Path.Combine(_folder, "a.gguf"), first, missing], ModelCatalog.Read(_folder, _folder).Select(s => s.ModelPath));
        Assert.Equal(first, Assert.Single(ModelCatalog.Read("b-00002-of-00002.gguf", _folder)).ModelPath);
        Assert.Equal(["a", "b-00001-of-00002", "c-00001-of-00003"], Names(_folder));
    }

    [Fact]
    public void Files_and_folders_can_be_mixed_and_equal_names_are_numbered()
    {
        var file = Touch("a.gguf");
        Directory.CreateDirectory(Path.Combine(_folder, "x"));
        Directory.CreateDirectory(Path.Combine(_folder, "y"));
        Assert.Equal(["a", "a-2", "a-3"], Names($"{Touch("x/a.gguf")}; {Path.GetDirectoryName(file)};{Touch("y/a.gguf")}"));
    }

    [Fact]
    public void A_relative_path_starts_at_the_base_directory()
    {
        var file = Touch("a.gguf");
        Assert.Equal(file, Assert.Single(ModelCatalog.Read("a.gguf", _folder)).ModelPath);
    }

    [Fact]
    public void A_catalogue_file_says_threads_gpu_layers_and_adapters()
    {
        var path = Path.Combine(_folder, "catalogue.json");
        File.WriteAllText(path, """
            { "experts": [ { "name": "one", "path": "m.gguf", "threads": 2, "adapters": [ { "path": "x.gguf", "scale": 0.5 } ] },
                           { "path": "m.gguf", "contextLength": 256, "gpuLayers": 12 },
                           { "path": "hf:owner/repo/big.gguf", "gpuLayers": -1 } ] }
            """);
        var specs = ModelCatalog.Read(path, _folder);
        Assert.Equal(["one", "m", "big"], specs.Select(s => s.Id.Value));
        Assert.Equal([Contracts.Experts.ExpertSpec.FittingLayers, 12, -1], specs.Select(s => s.GpuLayers));
        Assert.Equal(2, specs[0].Threads);
        Assert.Equal(0.5f, Assert.Single(specs[0].Adapters).Scale);
        Assert.Equal(Path.Combine(_folder, "x.gguf"), specs[0].Adapters[0].Path);
        Assert.Equal(256, specs[1].ContextLength);
    }

    [Fact]
    public void A_catalogue_can_give_a_model_another_chat_template()
    {
        var (path, template) = (Path.Combine(_folder, "catalogue.json"), Path.Combine(_folder, "größe.jinja"));
        File.WriteAllText(path, """{ "experts": [ { "path": "m.gguf", "chat_template": "größe.jinja" } ] }""");
        Assert.Contains("größe.jinja", Assert.Throws<CatalogException>(() => ModelCatalog.Read(path, _folder)).Message);
        File.WriteAllText(template, "{{ messages[0].content }}", System.Text.Encoding.Unicode);
        Assert.Equal("{{ messages[0].content }}", Assert.Single(ModelCatalog.Read(path, _folder)).ChatTemplate);
        File.WriteAllBytes(template, new byte[300_000]);
        Assert.Contains("256 KiB", Assert.Throws<CatalogException>(() => ModelCatalog.Read(path, _folder)).Message);
    }

    [Theory]
    [InlineData("""{ "experts": [ { "name": "../x", "path": "m.gguf" } ] }""")]
    [InlineData("""{ "experts": [ { "path": "m.gguf", "thread": 2 } ] }""")]
    [InlineData("""{ "experts": [ { "path": "" } ] }""")]
    [InlineData("""{ "experts": [] }""")]
    [InlineData("""not json""")]
    public void A_malformed_catalogue_is_refused_by_name(string json)
    {
        var path = Path.Combine(_folder, "catalogue.json");
        File.WriteAllText(path, json);
        Assert.Contains(path, Assert.Throws<CatalogException>(() => ModelCatalog.Read(path, _folder)).Message);
    }

    /// <summary>What <c>&gt; catalogue.json</c> writes in Windows' own PowerShell.</summary>
    [Fact]
    public void A_catalogue_in_UTF_16_is_read()
    {
        var path = Path.Combine(_folder, "catalogue.json");
        File.WriteAllText(path, "{ \"experts\": [\r\n { \"name\": \"one\", \"path\": \"größe.gguf\" } ] }\r\n", System.Text.Encoding.Unicode);
        Assert.Equal("größe.gguf", Path.GetFileName(Assert.Single(ModelCatalog.Read(path, _folder)).ModelPath));
    }

    [Fact]
    public void A_wrong_value_is_named_with_what_is_allowed()
    {
        var path = Path.Combine(_folder, "catalogue.json");
        File.WriteAllText(path, "{ \"experts\": [\n { \"path\": \"m.gguf\", \"adapters\": [ { \"path\": \"a.gguf\", \"scale\": \"0,5\" } ] } ] }");
        Assert.EndsWith("line 2: 'experts[0].adapters[0].scale' is \"0,5\"; it must be a number such as 0.7; write 0.5.", Assert.Throws<CatalogException>(() => ModelCatalog.Read(path, _folder)).Message);
    }

    [Fact]
    public void All_faults_are_named_at_once()
    {
        var message = Assert.Throws<CatalogException>(() => ModelCatalog.Read("no-such.gguf;nor-this", _folder)).Message;
        Assert.Contains("no-such.gguf", message);
        Assert.Contains("nor-this", message);
    }

    [Fact]
    public void A_missing_model_among_others_is_left_to_its_worker_to_refuse()
    {
        var file = Touch("a.gguf");
        Assert.Equal(["a", "gone"], Names($"gone.gguf;{file}"));
    }

    private IEnumerable<string> Names(string models) => ModelCatalog.Read(models, _folder).Select(s => s.Id.Value);

    private string Touch(string name)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllBytes(path, []);
        return path;
    }
}
