using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Tokenizer;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Gguf;

public sealed class OllamaFormTests
{
    [Theory]
    [InlineData("gptoss", null, null), InlineData("qwen25vl", null, null), InlineData("llama", null, "v.x"), InlineData("llama4", null, "mm.0.weight")]
    [InlineData("gemma4", null, "a.conv.weight"), InlineData("gemma3", null, null), InlineData("gemma3", "attention.layer_norm_rms_epsilon", "dense.0.weight")]
    [InlineData("gemma3n", null, "per_layer_token_embd.weight"), InlineData("qwen35", null, "blk.0.ssm_dt"), InlineData("qwen3next", null, "blk.0.ssm_dt")]
    [InlineData("qwen3vl", null, null), InlineData("lfm2", null, null), InlineData("mistral3", "rope.scaling_beta", null), InlineData("nemotron_h_moe", null, "mtp.0.weight")]
    public void A_file_in_Ollamas_form_is_refused_by_its_header(string architecture, string? key, string? tensor)
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).Without("general.architecture"));
        file.Write(new GgufBytes(file.Path).And("general.architecture", architecture));
        if (key is not null)
            file.Write(new GgufBytes(file.Path).And($"{architecture}.{key}", 1f));
        if (tensor is not null)
            file.Write(new GgufBytes(file.Path).With("general.file_type", 7, tensor, [32], new float[32]));

        var fault = Assert.Throws<ModelLoadException>(() => Inspect(file.Path));

        Assert.Matches("^The file is in Ollama's own form and does not run here: .* hf:", fault.Message);
    }

    [Fact]
    public void The_library_knows_none_of_Ollamas_own_architectures() => Assert.DoesNotContain(OllamaForm.Architectures, Architectures.Known.Contains);

    [SkippableFact, Trait("Suite", "Full")]
    public void Plain_files_pass_and_their_headers_tell_what_their_tokenizers_tell()
    {
        foreach (var path in "gemma3 llama3.1 mamba mistral qwen3".Split(' ').Select(TestModels.Family).Concat(TodayModels.Families.Select(name => TodayModels.Path(name))))
        {
            var details = Inspect(path).Details!;
            using var tokenizer = ModelTokenizer.Load(path);
            Assert.Equal(
                (path, tokenizer.Calls is not null, tokenizer.Thoughts is not null, tokenizer.EncodeInfill("", "", []) is not null),
                (path, details.CallsTools, details.Reasons, details.Infills));
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public void Llama_3_splits_texts_rightly_where_its_file_names_no_pre_tokenizer()
    {
        const string Text = "I'M sure that 1234567 + 89 isn't\n\n  (much).";
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Family("llama3.1")).Without("tokenizer.ggml.pre"));
        using var whole = ModelTokenizer.Load(TestModels.Family("llama3.1"));
        using var early = ModelTokenizer.Load(file.Path);

        Assert.Equal(whole.Encode(Text, addSpecial: true), early.Encode(Text, addSpecial: true));
    }

    [Theory, InlineData(0u, false), InlineData(1u, true), InlineData(3u, true)]
    public void A_decoder_with_a_pooling_only_embeds(uint pooling, bool onlyEmbeds)
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).And("llama.pooling_type", pooling));
        Assert.Equal(onlyEmbeds, Inspect(file.Path).EmbeddingsOnly);
    }

    [Theory, InlineData(true, "wrong number of tensors"), InlineData(false, "output_norm.weight")]
    public void A_failed_load_gives_the_cause(bool hasExtraTensor, string cause)
    {
        using var file = new TemporaryFile().Write(hasExtraTensor
            ? new GgufBytes(TestModels.Arithmetic).With("general.file_type", 7, "unknown.weight", [32], new float[32])
            : Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(File.ReadAllBytes(TestModels.Arithmetic)).Replace("output_norm.weight", "output_form.weight")));

        Assert.Contains(cause, Assert.Throws<ModelLoadException>(() => ModelHandle.Load(file.Path, KernelChoice.For(file.Path))).Message);
    }

    private static ModelCard Inspect(string path) => LlamaModel.Inspect(new() { Id = ExpertId.Parse("model"), ModelPath = path }, new());
}
