using System.Numerics.Tensors;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Decoding;
using Mesh.Inference.Tests.Gguf;
using Mesh.Inference.Threads;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Experts;

public sealed class EmbeddingTests
{
    private static readonly int[] Text = [101, 7592, 2088, 2003, 2307, 102];

    [SkippableFact]
    public async Task An_encoder_embeds_and_refuses_to_write()
    {
        await using var expert = await Session.LoadAsync(TestModels.Family("bert"));
        Assert.True(expert.Card.EmbeddingsOnly);
        Assert.Equal((0, 0L, expert.Card.MemoryBytes), (expert.Card.ReservedTokens, expert.Card.BytesPerToken, expert.UsedBytes));
        Assert.InRange(expert.Card.PromptTokensPerSecond, 1, 1e7);
        Assert.Equal(StepStatus.Refused, (await new Session(expert).StepAsync(0, Text)).Status);
        new Session(expert).Release();
        Assert.Equal((0, TimeSpan.Zero, 0L), (expert.ActiveSessions, expert.Stalled, expert.DecodedTokens));
        Assert.Null(expert.Alignment);
        await expert.DrainAsync();
        Assert.Equal(1, (await expert.EmbedAsync(Text)).Sum(v => v * v), 1e-4);
        Assert.Equal(64, (await expert.EmbedAsync(new int[512])).Length);
        await Assert.ThrowsAsync<ArgumentException>(() => expert.LastStateAsync(Text));
    }

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task A_raw_embedding_has_the_length_that_llama_cpp_gives_it(bool isEncoder)
    {
        var path = isEncoder ? TestModels.Family("bert") : TestModels.Arithmetic;
        int[] text = [101, 300, 301, 102];
        await using var expert = await Session.LoadAsync(path);
        var pooling = ModelHeader.Of(path, TimeProvider.System).Embeddings.Pooling is not Pooling.None and var own ? own : Pooling.Mean;
        Assert.Equal(1, TensorPrimitives.Norm<float>(await expert.EmbedRawAsync(text)) / TensorPrimitives.Norm<float>(Reference(path, text, pooling)), 1e-2);
        Assert.False(expert.Card.Weights!.HasRawEmbeddings);
    }

    [SkippableFact]
    public void The_header_says_that_Ollama_leaves_the_vectors_of_nomic_bert_raw()
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Family("bert")).And("nomic-bert.pooling_type", 1u));
        Assert.True(EmbeddingFacts.AreRawInOllama(GgufFile.Read(file.Path), "nomic-bert"));
    }

    /// <summary>As LFM2's ColBERT, which ends with a projection to a shorter vector.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task An_embedding_has_the_length_of_the_output_and_the_card_says_so()
    {
        const int Length = 8;
        var path = TodayModels.Path("lfm2");
        int[] text = [100, 101, 102];
        await using var whole = await Session.LoadAsync(path);
        var width = whole.Card.Weights!.Width;
        float[] firstNumbers = [.. Enumerable.Range(0, Length * width).Select(i => i / width == i % width ? 1f : 0f)];
        using var file = new TemporaryFile().Write(new GgufBytes(path).And("lfm2.embedding_length_out", 0u));
        file.Write(new GgufBytes(file.Path).With("lfm2.embedding_length_out", Length, "dense_2.weight", [(ulong)width, Length], firstNumbers));
        await using var expert = await Session.LoadAsync(file.Path);

        var (found, expected) = (await expert.EmbedAsync(text), await whole.EmbedAsync(text));

        Assert.Equal((Length, Length, Length), (found.Length, expert.Card.Weights!.Width, ModelHeader.Of(file.Path, TimeProvider.System).Weights.Width));
        Assert.Equal(1, TensorPrimitives.CosineSimilarity<float>(found, expected.AsSpan(0, Length)), 1e-3);
        Assert.All((await expert.StatesAsync([text]))[0], state => Assert.Equal(Length, state.Length));
    }

    [Fact]
    public async Task A_text_generator_is_for_more_than_embeddings()
    {
        await using var expert = await Session.LoadAsync(TestModels.Arithmetic);
        Assert.False(expert.Card.EmbeddingsOnly);
        Assert.DoesNotContain("EmbeddingsOnly", System.Text.Json.JsonSerializer.Serialize(expert.Card), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>What llama.cpp's own pooling makes of the whole text.</summary>
    [SkippableTheory, InlineData(0u), InlineData(1u), InlineData(2u), InlineData(3u), Trait("Suite", "Full")]
    public async Task An_encoder_is_pooled_as_its_file_says(uint pooling)
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Family("bert")).With("bert.pooling_type", pooling));
        await using var expert = await Session.LoadAsync(file.Path);
        var found = await expert.EmbedAsync(Text);
        AssertSame(Reference(file.Path, Text, pooling is 0 ? Pooling.Mean : (Pooling)pooling), found);
        AssertOther(Reference(file.Path, Text, pooling is 2 ? Pooling.Last : Pooling.Cls), found);
    }

    /// <summary>Longer than one piece, so that first, last and mean are of the whole text.</summary>
    [Theory, InlineData(null), InlineData(0u), InlineData(1u), InlineData(2u), InlineData(3u), Trait("Suite", "Full")]
    public async Task A_decoder_is_pooled_as_its_file_says(uint? pooling)
    {
        var good = new GgufBytes(TestModels.Arithmetic);
        using var file = new TemporaryFile().Write(pooling is { } type ? good.And("llama.pooling_type", type) : good.Copy());
        await using var expert = await Session.LoadAsync(file.Path);
        var text = Enumerable.Range(0, 300).Select(i => i * 37 % 4096).ToArray();
        var found = await expert.EmbedAsync(text);
        AssertSame(Reference(file.Path, text, pooling is null or 0 ? Pooling.Mean : (Pooling)pooling), found);
        AssertOther(Reference(file.Path, text, pooling is 2 ? Pooling.Last : Pooling.Cls), found);
        if (pooling is null)
            AssertSame(Reference(file.Path, text, Pooling.Last), await expert.LastStateAsync(text));
    }

    /// <summary>More texts than share a batch, more tokens than the context holds, and texts across two pieces.</summary>
    [Fact]
    public async Task Texts_that_are_read_side_by_side_have_the_states_that_they_have_alone()
    {
        await using var expert = await Session.LoadAsync(TestModels.Arithmetic);
        int[][] texts = [.. Enumerable.Range(0, 24).Select(n => Enumerable.Range(300 + 7 * n, n < 20 ? 3 + n % 5 : 150).ToArray())];
        var states = await expert.StatesAsync(texts);
        Assert.Equal(texts.Select(text => text.Length), states.Select(text => text.Length));
        foreach (var (text, token) in new[] { (0, 0), (15, 2), (16, 3), (20, 149), (23, 70) })
            AssertSame(await expert.LastStateAsync(texts[text].AsMemory(0, token + 1)), states[text][token]);
    }

    [SkippableFact]
    public async Task A_model_that_ranks_gives_its_scores()
    {
        var bert = new GgufBytes(TestModels.Family("bert"));
        using (var file = new TemporaryFile().Write(bert.With("bert.pooling_type", 4u)))
            Assert.Contains("classifier", (await Assert.ThrowsAsync<ModelLoadException>(() => Session.LoadAsync(file.Path))).Message);

        var weights = Enumerable.Range(0, 64).Select(i => i % 2 == 0 ? 3f : -1f).ToArray();
        using var ranker = new TemporaryFile().Write(bert.With("bert.pooling_type", 4u, "cls.output.weight", [64, 1], weights));
        await using var expert = await Session.LoadAsync(ranker.Path);
        Assert.True(expert.Card.Ranks);
        var (one, other) = (Assert.Single(await expert.EmbedAsync(Text)), Assert.Single(await expert.EmbedAsync(Text.Reverse().ToArray())));
        Assert.NotEqual(one, other);
        Assert.Equal(Reference(ranker.Path, Text, Pooling.Rank)[0], one, 1e-3);
    }

    [SkippableTheory]
    [InlineData(0u), InlineData(2u)]
    public async Task A_classifier_ranks_whatever_pooling_the_header_names_and_the_model_still_embeds(uint pooling)
    {
        var weights = Enumerable.Range(0, 64).Select(i => i % 2 == 0 ? 0.3f : -0.1f).ToArray();
        var bert = new GgufBytes(TestModels.Family("bert"));
        using var file = new TemporaryFile().Write(bert.With("bert.pooling_type", pooling, "cls.output.weight", [64, 1], weights));
        await using var expert = await Session.LoadAsync(file.Path);

        Assert.Equal((true, true), (expert.Card.Ranks, expert.Card.AlsoEmbeds));
        var vector = await expert.EmbedRawAsync(Text);
        Assert.Equal(Reference(file.Path, Text, Pooling.Rank)[0], Assert.Single(await expert.EmbedAsync(Text)), 1e-3);
        Assert.InRange(TensorPrimitives.Distance<float>(Reference(file.Path, Text, pooling == 0 ? Pooling.Mean : Pooling.Cls), vector), 0, 1e-2);
        Assert.Equal(vector, await expert.EmbedRawAsync(Text));
    }

    [Theory]
    [InlineData("pangu-embedded", false), InlineData("llama-embed", true), InlineData("gemma-embedding2", true), InlineData("eurobert", true)]
    public void An_architecture_is_an_encoder_by_its_kind_and_not_by_a_part_of_its_name(string architecture, bool isEncoder) =>
        Assert.Equal(isEncoder, EmbeddingFacts.Read(GgufFile.Read(TestModels.Arithmetic), architecture).IsEncoder);

    [Theory, InlineData("deepseek4"), InlineData("qwen4exp")]
    public async Task An_architecture_whose_embeddings_would_end_the_process_is_refused(string architecture)
    {
        await using var expert = await Session.LoadAsync(TestModels.Arithmetic);
        using var embedder = new Embedder(
            expert.Model.Weights, architecture, expert.Model.Plan.Embeddings, 512, 1, new(1, true, CoreTable.Open(null, NullLogger.Instance).Join()),
            new(() => { }, TimeProvider.System, NullLogger.Instance));
        Assert.Contains(architecture, Assert.Throws<ArgumentException>(() => embedder.Embed([1, 2])).Message);
    }

    [Fact]
    public void An_unknown_pooling_is_refused_by_name()
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).And("llama.pooling_type", 5));
        Assert.Contains("pooling_type", Assert.Throws<ModelLoadException>(() => EmbeddingFacts.Read(GgufFile.Read(file.Path), "llama")).Message);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_long_context_does_not_make_a_large_batch()
    {
        await using var expert = await Session.LoadAsync(TestModels.Family("qwen3"));
        Assert.Equal(40_960, expert.Card.ContextLength);
        await expert.EmbedAsync(Text);
        Assert.InRange(expert.EmbeddingBatch, 1, 512);
        Assert.Equal(32, (await expert.EmbedAsync(new int[2000])).Length);
        Assert.InRange(expert.EmbeddingBatch, 1, 512);
    }

    private static float[] Reference(string path, int[] text, Pooling pooling)
    {
        using var model = ModelHandle.Load(path, KernelChoice.For(path));
        var parameters = ContextHandle.DefaultParams();
        parameters.Cells = parameters.BatchTokens = parameters.MicroBatchTokens = 512;
        (parameters.Embeddings, parameters.Pooling) = (1, (int)pooling);
        using var context = ContextHandle.Create(model, parameters);
        using var batch = new Mesh.Inference.Decoding.BatchBuffer(512);
        for (var i = 0; i < text.Length; i++)
            batch.Add(text[i], i, 0, output: true);
        Assert.Equal(DecodeResult.Ok, context.Decode(batch.Native));
        return context.SequenceEmbedding(0, pooling == Pooling.Rank ? 1 : model.EmbeddingLength).ToArray();
    }

    private static void AssertSame(float[] expected, float[] found)
    {
        Assert.Equal(expected.Length, found.Length);
        Assert.InRange(TensorPrimitives.CosineSimilarity<float>(expected, found), 0.999f, 1.001f);
        Assert.Equal(1, found.Sum(v => v * v), 1e-3);
    }

    private static void AssertOther(float[] expected, float[] found) => Assert.InRange(TensorPrimitives.CosineSimilarity<float>(expected, found), -1f, 0.99f);
}
