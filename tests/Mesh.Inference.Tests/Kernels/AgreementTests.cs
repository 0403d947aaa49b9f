using System.Numerics.Tensors;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Inference.Splitting;
using Mesh.Inference.Tests.Gguf;
using Mesh.Inference.Tests.Splitting;
using Mesh.Kernels.Products;
using Mesh.Testing;
using Mesh.Testing.Models;
using Xunit.Abstractions;

namespace Mesh.Inference.Tests.Kernels;

/// <summary>The mesh's kernels inside llama.cpp compute what ggml's do.</summary>
public sealed class AgreementTests
{
    /// <summary>Of the distance between two results, as a share of their length. Both round inputs to 8 bits, and not alike.</summary>
    private const float Rounding = 0.05f;

    private readonly ITestOutputHelper _output;

    public AgreementTests(ITestOutputHelper output)
    {
        OwnKernels.SkipIfMissing();
        _output = output;
    }

    public static TheoryData<WeightType> Types => [.. Enum.GetValues<WeightType>()];

    [SkippableFact]
    public void A_dense_model_of_the_commonest_type_agrees() => A_dense_model_agrees(WeightType.Q4_K);

    /// <summary>The rows of ffn_down are no multiple of 256 weights.</summary>
    [SkippableTheory, MemberData(nameof(Types)), Trait("Suite", "Full")]
    public void A_dense_model_agrees(WeightType type)
    {
        using var model = new QuantizedModel(TestModels.Arithmetic, $"{type}", "attn|ffn_up|ffn_gate");
        var census = Compare(model.Path, reader => reader.Read());
        Assert.Contains(type, census.Own);
        Assert.True(census.OwnsAttention);
    }

    [SkippableTheory, InlineData("qwen35moe", WeightType.Q4_0), InlineData("gpt-oss", WeightType.MXFP4), Trait("Suite", "Full")]
    public void A_mixture_of_experts_agrees(string family, WeightType type)
    {
        using var model = new QuantizedModel(TodayModels.Path(family), $"{type}", "_exps");
        var census = Compare(model.Path, reader => reader.Read());
        Assert.Contains(type, census.Own);
        Assert.True(census is { OwnsExperts: true, OwnsAttention: true });
    }

    /// <summary>Tokens are taken back, so that an earlier state of the delta rule's is read.</summary>
    [SkippableTheory, InlineData(0), InlineData(3), Trait("Suite", "Full")]
    public void Recurrent_layers_agree(int snapshots)
    {
        using var model = new QuantizedModel(TodayModels.Path("qwen35"), "Q8_0");
        var census = Compare(model.Path, reader =>
        {
            var logits = reader.Read();
            Assert.Equal(DecodeResult.Ok, reader.Decode([5, 6, 7, 8], position: 46));
            var back = Math.Min(reader.Context.Snapshots, 2);
            Assert.True(reader.Context.Remove(0, from: 50 - back));
            Assert.Equal(DecodeResult.Ok, reader.Decode([9], position: 50 - back));
            return snapshots == 0 ? logits : reader.Context.Logits(0, reader.VocabularySize).ToArray();
        }, parameters => parameters with { RecurrentSnapshots = (uint)snapshots });
        Assert.Equal(LlamaLibrary.Layout == LlamaLayout.Ggml029, census.OwnsDeltaRule);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public void A_model_with_an_adapter_agrees()
    {
        using var file = new TemporaryFile().Write(LoraFile.Of("blk.0.attn_output.weight", width: 256, strength: 1));
        Compare(TestModels.Arithmetic, reader =>
        {
            var plain = reader.Read();
            reader.Context.SetAdapters([Adapter.Load(reader.Model, file.Path)], [1]);
            var adapted = reader.Read();
            Assert.InRange(Distance(plain, adapted), 4 * Rounding, float.MaxValue);
            return adapted;
        });
    }

    [SkippableFact]
    public void An_embedding_model_agrees()
    {
        using var model = new QuantizedModel(TestModels.Family("bert"), "Q4_0");
        Compare(model.Path, Embed, parameters => parameters with { Embeddings = 1, Pooling = (int)Pooling.Mean });

        static float[] Embed(KernelContext reader)
        {
            Assert.Equal(DecodeResult.Ok, reader.Decode([101, .. Enumerable.Range(300, 40), 102]));
            return reader.Context.SequenceEmbedding(0, reader.Model.EmbeddingLength).ToArray();
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public void With_a_q8_0_cache_the_products_agree_and_attention_stays_with_ggml() => Assert.False(Compare(
        TestModels.Arithmetic, reader => reader.Read(), parameters => parameters with { TypeK = CacheShape.Q8, TypeV = CacheShape.Q8 }).OwnsAttention);

    /// <summary>The first stage gives its hidden states through a callback of its own.</summary>
    [SkippableTheory, InlineData(KernelSource.Auto, KernelSource.Auto), InlineData(KernelSource.Auto, KernelSource.Ggml)]
    [InlineData(KernelSource.Ggml, KernelSource.Auto)]
    public void The_stages_of_a_split_model_agree_whichever_has_the_kernels(KernelSource first, KernelSource last)
    {
        const int Tokens = 40;
        var model = SplitModel.Open(TestModels.Arithmetic);
        using var whole = new BareStage(TestModels.Arithmetic, kernels: KernelSource.Ggml);
        AssertNear(whole.Run(Tokens), Run(new(2, 2), last, Run(new(0, 2), first, null)));

        float[] Run(LayerRange layers, KernelSource source, float[]? input)
        {
            using var file = new TemporaryFile();
            using var census = new NodeCensus();
            using var stage = new BareStage(StageFiles.Write(model.FileOf(layers), file.Path), kernels: source, with: census.Attach);
            var output = stage.Run(Tokens, input);
            Assert.Equal([WeightType.Q8_0], source == KernelSource.Auto ? census.Own : census.Left);
            Assert.Empty(source == KernelSource.Auto ? census.Left : census.Own);
            return output;
        }
    }

    /// <summary>ggml then also repacks types that the kernels serve, and they must not read those.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public void Weights_that_ggml_repacks_stay_with_it()
    {
        using var most = new QuantizedModel(TestModels.Arithmetic, "Q2_K", "attn_q", "Q4_0");
        using KernelContext ours = new(most.Path, KernelSource.Auto), theirs = new(most.Path, KernelSource.Ggml);
        AssertNear(theirs.Read(), ours.Read());
        Assert.Contains(WeightType.Q4_0, ours.Census.Left);
        Assert.DoesNotContain(WeightType.Q4_0, ours.Census.Own);
    }

    private static float Distance(float[] expected, float[] actual) =>
        TensorPrimitives.Distance<float>(expected, actual) / TensorPrimitives.Norm<float>(expected);

    /// <returns>Of the context with the mesh's kernels, which have taken every product that they serve.</returns>
    private NodeCensus Compare(string path, Func<KernelContext, float[]> read, Func<ContextParams, ContextParams>? with = null)
    {
        using KernelContext ours = new(path, KernelSource.Auto, with), theirs = new(path, KernelSource.Ggml, with);
        AssertNear(read(theirs), read(ours));
        Assert.NotEmpty(ours.Census.Own);
        Assert.Empty(ours.Census.Left);
        Assert.True(theirs.Census is { Own.Count: 0, Left.Count: > 0, OwnsAttention: false });
        return ours.Census;
    }

    private void AssertNear(float[] expected, float[] actual)
    {
        _output.WriteLine($"distance {Distance(expected, actual)}");
        Assert.InRange(Distance(expected, actual), 0, Rounding);
    }
}
