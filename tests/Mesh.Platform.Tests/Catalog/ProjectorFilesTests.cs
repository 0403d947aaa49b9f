using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Platform.Tests.Catalog;

public sealed class ProjectorFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("gemma-3-4b-it-UD-Q4_K_XL", "mmproj-F16", "mmproj-BF16", "mmproj-F32", "gemma-3-4b-it-Q8_0")]
    [InlineData("ggml-model-Q4_K_M", "mmproj-model-f16")]
    [InlineData("gemma-3-4b-it-q4_0", "mmproj-model-f16-4B", "mmproj-model-f16-12B")]
    [InlineData("Qwen3VL-4B-Instruct-Q4_K_M", "mmproj-Qwen3VL-4B-Instruct-Q8_0", "mmproj-F16", "mmproj-Qwen3VL-4B-Thinking-F16")]
    [InlineData("Heron-4B.i1-IQ3_XXS", "Heron-4B.mmproj-f16", "Heron-4B.mmproj-Q8_0", "Wren.mmproj-f16", "Wren.Q8_0")]
    [InlineData("gemma-3-4b-it-Q8_0", "mmproj-google_gemma-3-4b-it-f16")]
    [InlineData("moondream2-text-model-f16", "moondream2-mmproj-f16")]
    [InlineData("Q8_0/Heron-Q8_0-00001-of-00002", "mmproj-F16", "Heron-Q2_K")]
    [InlineData("Heron-Q8_0/Heron-Q8_0-00001-of-00002", "mmproj-Heron-f16")]
    [InlineData("gemma-3-1b-it-Q8_0", null, "mmproj-gemma-3-4b-it-f16")]
    [InlineData("Qwen3-4B-Q8_0", null, "mmproj-Qwen3-VL-4B-f16", "mmproj-Qwen3.5-4B-f16", "mmproj-Qwen3-4B-VL-f16")]
    [InlineData("MiniCPM-V-4_5-Q8_0", null, "mmproj-MiniCPM-V-4-f16")]
    [InlineData("Heron-Coder-Q8_0", null, "mmproj-Heron-f16", "Heron-Q8_0")]
    [InlineData("Heron", null, "._mmproj-F16", "other/mmproj-F16")]
    public void Names_pair_a_model_with_its_projector_in_a_folder_and_in_a_repository(string model, string? expected, params string[] others)
    {
        string[] files = [.. others.Append(model).Append(expected).OfType<string>()];
        foreach (var file in files)
            Write(file);
        Assert.Equal(expected is null ? null : At(expected), ProjectorFiles.Of(At(model)));
        Assert.Equal(expected, ProjectorChoice.InRepository(model + ".gguf", [.. files.Select(file => file + ".gguf")])?[..^5]);
    }

    [Fact]
    public void Among_several_models_the_headers_say_whose_a_nameless_projector_is()
    {
        string[] models =
        [
            Write("a", PairingHeader.OfModel("gemma3", 2560, "Heron 4B")), Write("b", PairingHeader.OfModel("gemma3", 1152)),
            Write("c", PairingHeader.OfModel("qwen3", 2560)), Write("d", PairingHeader.OfModel("qwen3vl", 2560)), Write("below/e", PairingHeader.OfModel("gemma3", 2560)),
        ];
        var (gemma, qwen) = (Write("mmproj-F16", PairingHeader.OfProjector()), Write("mmproj-F16 (1)", PairingHeader.OfProjector("qwen3vl_merger")));
        Assert.Equal([gemma, null, null, qwen, null], models.Select(ProjectorFiles.Of));

        var rival = Write("f", PairingHeader.OfModel("gemma3", 2560, "Wren 4B"));
        Assert.Equal((null, null), (ProjectorFiles.Of(models[0]), ProjectorFiles.Of(rival)));
        Write("mmproj-F16", PairingHeader.OfProjector(name: "Heron-4b"));
        Assert.Equal((gemma, null), (ProjectorFiles.Of(models[0]), ProjectorFiles.Of(rival)));
    }

    [Fact]
    public void A_projector_that_comes_or_is_replaced_changes_the_stamp_but_not_the_specification()
    {
        Write("a");
        Write("draft-head", PairingHeader.OfModel("eagle3", 64));
        var spec = Assert.Single(ModelCatalog.Read(_folder.Path, _folder.Path));
        HashSet<string> stamps = [FileStamp.Of(spec).Id];
        foreach (var size in new[] { 1, 2 })
        {
            Write("mmproj", new byte[size]);
            Assert.True(stamps.Add(FileStamp.Of(spec).Id));
        }
        Assert.DoesNotContain("Projector", JsonSerializer.Serialize(Assert.Single(ModelCatalog.Read(_folder.Path, _folder.Path))));
    }

    [Fact]
    public void A_catalogue_names_a_file_or_turns_the_search_off()
    {
        Assert.Equal((At("eyes"), "hf:a/b/c.gguf", ExpertSpec.NoProjector, null), (Read("\"eyes.gguf\""), Read("\"hf:a/b/c.gguf\""), Read("false"), Read("null")));
        Assert.All(["3", "\"\"", "\"hf:a/b\""], wrong => Assert.Contains("experts[0].projector", Assert.Throws<CatalogException>(() => Read(wrong)).Message));

        string? Read(string value) =>
            ModelCatalog.Read(_folder.Write("c.json", $$"""{ "experts": [{ "path": "a.gguf", "projector": {{value}} }] }"""), _folder.Path)[0].ProjectorPath;
    }

    private string At(string name) => Path.GetFullPath(name + ".gguf", _folder.Path);

    private string Write(string name, byte[]? bytes = null)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(name))!);
        File.WriteAllBytes(At(name), bytes ?? [1]);
        return At(name);
    }
}
