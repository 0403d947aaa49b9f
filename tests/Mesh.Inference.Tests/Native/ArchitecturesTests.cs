using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;

namespace Mesh.Inference.Tests.Native;

public sealed class ArchitecturesTests
{
    [Fact]
    public void The_library_tells_its_architectures()
    {
        Assert.Subset(Architectures.Known.ToHashSet(), new HashSet<string> { "llama", "qwen3", "gemma4", "gpt-oss", "mamba", "bert" });
        Assert.DoesNotContain(Architectures.Known, name => name.Contains("unknown"));
    }

    /// <summary>Loading begins with the same plan, so no GPU is tried.</summary>
    [Fact]
    public void An_unknown_architecture_is_refused_by_name_before_any_load()
    {
        var bytes = Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(File.ReadAllBytes(TestModels.Arithmetic)).Replace("llama", "okapi"));
        using var file = new TemporaryFile().Write(bytes);

        var fault = Assert.Throws<ModelLoadException>(() => LlamaModel.Inspect(new() { Id = ExpertId.Parse("new"), ModelPath = file.Path }, new()));

        Assert.StartsWith("The model's architecture 'okapi' is unknown to llama.cpp ", fault.Message);
        Assert.EndsWith("a newer version of the mesh.", fault.Message);
    }

    [Theory]
    [InlineData("okapi", "0.29.0", false, "llama.cpp 0.9.0, which this mesh uses. It needs a newer version of the mesh.")]
    [InlineData("okapi", "0.25.1", true, "llama.cpp 0.5.0, which this mesh uses. It needs a newer llama.cpp in MESH_LLAMA_DIR")]
    [InlineData("okapi", "0.18.0", false, "MeshNatives=npm"), InlineData("a\nb", "0.29.0", false, "'a?b'")]
    public void The_refusal_names_the_version_and_what_helps(string architecture, string ggml, bool isNamed, string words) =>
        Assert.Contains(words, Architectures.Refusal(architecture, LlamaLayout.Of(ggml)!, isNamed));
}
