using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Inference.Tests.Gguf;
using Mesh.Inference.Tokenizer;

namespace Mesh.Inference.Tests.Tokenizer;

public sealed class VocabularyFileTests
{
    private const string Text = "What is 17 + 25?\n\n  Für Äpfel, 日本語 👍🏽 <|im_end|> [SEP] </s> ";

    [Fact]
    public Task A_bundled_model_reads_alike_from_its_vocabulary_file() => CompareAsync(TestModels.Arithmetic);

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("bert"), InlineData("gemma3"), InlineData("llama3.1"), InlineData("mamba"), InlineData("mistral"), InlineData("qwen3"), InlineData("qwen3moe")]
    public Task A_real_family_reads_alike_from_its_vocabulary_file(string family) => CompareAsync(TestModels.Family(family));

    [Fact]
    public void The_bundled_models_have_one_file() => Assert.Single(TestModels.EmbeddedNames.Select(name => HashOf(TestModels.Embedded(name))).Distinct());

    [SkippableFact]
    public void Relatives_of_another_architecture_differ_only_by_their_templates()
    {
        using var dense = new TemporaryFile().Write(new GgufBytes(TestModels.Family("qwen3")).Without("tokenizer.chat_template"));
        using var sparse = new TemporaryFile().Write(new GgufBytes(TestModels.Family("qwen3moe")).Without("tokenizer.chat_template"));
        Assert.Equal(HashOf(dense.Path), HashOf(sparse.Path));
    }

    [Fact]
    public void Another_template_gives_another_file()
    {
        using var model = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).And("tokenizer.chat_template.rerank", "{query} {document}"));
        Assert.NotEqual(HashOf(TestModels.Arithmetic), HashOf(model.Path));
    }

    /// <summary>llama.cpp drops the spaces behind special tokens for a model that is called Phi-3.</summary>
    [SkippableFact]
    public async Task A_name_that_changes_the_tokens_is_kept()
    {
        using var renamed = new TemporaryFile().Write(new GgufBytes(TestModels.Family("mistral")).Without("general.name"));
        var bytes = new GgufBytes(renamed.Path).And("general.name", "My Phi-3 mini");
        // It also looks for this token then, which takes the place of one of the same length.
        "<|endoftext|>"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("\r\0\0\0\0\0\0\0▁government"u8) + sizeof(long)));
        await CompareAsync(renamed.Write(bytes).Path);
    }

    [Fact]
    public async Task A_model_that_has_gone_is_reported_without_its_folder()
    {
        using var model = new TemporaryFile().Write(await File.ReadAllBytesAsync(TestModels.Arithmetic));
        var file = VocabularyFile.Of(model.Path);
        model.Dispose();
        Assert.DoesNotContain(Path.GetDirectoryName(model.Path)!, Assert.Throws<ModelLoadException>(() => file.PieceAt(0)).Message);
    }

    private static string HashOf(string model) => VocabularyFile.Of(model).ComputeHash();

    private static async Task CompareAsync(string model)
    {
        var source = VocabularyFile.Of(model);
        var bytes = await FilePiece.ReceiveAsync((offset, _) => Task.FromResult(source.PieceAt(offset)), CancellationToken.None);
        Assert.Equal(source.ComputeHash(), Convert.ToHexStringLower(SHA256.HashData(bytes)));
        using var file = new TemporaryFile().Write(bytes);
        using var whole = ModelTokenizer.Load(model);
        using var sent = ModelTokenizer.Load(file.Path);
        sent.Exercise();
        Assert.Equal(Facts(whole), Facts(sent));
        Assert.Equal(whole.EndTokens.Order(), sent.EndTokens.Order());
        Assert.Equal(Tokens(whole), Tokens(sent));
        int[] all = [.. Enumerable.Range(0, whole.VocabularySize)];
        Assert.Equal(whole.DecodeWhole(all), sent.DecodeWhole(all));

        static object Facts(ModelTokenizer t) => (t.Fingerprint, t.OrdinaryTokens, t.PromptFormat, t.VocabularySize, t.ChatTemplate, t.Begin, t.End);

        static int[]?[] Tokens(ModelTokenizer t) =>
            [t.Encode(Text), t.Encode(Text, addSpecial: true, parseSpecial: true), t.EncodePair(Text, Text), t.EncodeInfill(Text, Text, []), t.EncodeChat([new("user", Text)])];
    }
}
