using System.Numerics.Tensors;
using Mesh.Inference.Experts;
using Mesh.Inference.Tests;
using Mesh.Inference.Threads;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

/// <summary>Vectors of one device must be comparable with those of another: an index, or a question gate, outlives the place where its model ran.</summary>
[Trait("Suite", "Full")]
public sealed class EmbeddingTests
{
    private const float LeastCosine = 0.999f;

    [SkippableFact]
    public async Task A_decoder_gives_the_embedding_and_the_last_state_of_the_CPU()
    {
        var spec = Spec(Checkout.Model("generalist"));
        await using var gpu = await OnGpuAsync(spec);
        await using var cpu = await OnCpuAsync(spec);
        var (text, other) = (Chat.Text("unix", 17), Chat.Text("code", 17));
        AssertSame(await gpu.EmbedAsync(text), await cpu.EmbedAsync(text), await cpu.EmbedAsync(other));
        AssertSame(await gpu.LastStateAsync(text), await cpu.LastStateAsync(text), await cpu.LastStateAsync(other));
    }

    [SkippableFact]
    public async Task An_encoder_gives_the_embedding_of_the_CPU()
    {
        var spec = Spec(TestModels.Family("bert"));
        await using var gpu = await OnGpuAsync(spec);
        await using var cpu = await OnCpuAsync(spec);
        int[] text = [101, .. Enumerable.Range(2000, 15), 102], other = [101, 7592, 2088, 102];
        // The expert's own context has read the warm-up's token, and a longer text replaces one of its buffers. Mesa 22's software device then corrupts the heap,
        // because it still binds the old buffer, which no shader uses.
        var plan = gpu.Model.Plan;
        using var embedder = new Embedder(
            gpu.Model.Weights, "bert", plan.Embeddings, plan.ContextLength, 1, new(1, true, CoreTable.Open(null, NullLogger.Instance).Join()),
            new(() => { }, TimeProvider.System, NullLogger.Instance));
        AssertSame(embedder.Embed(text), await cpu.EmbedAsync(text), await cpu.EmbedAsync(other));
    }

    private static void AssertSame(float[] found, float[] expected, float[] ofOtherText)
    {
        Assert.InRange(TensorPrimitives.CosineSimilarity(found, expected), LeastCosine, 1.001f);
        Assert.InRange(TensorPrimitives.CosineSimilarity(found, ofOtherText), -1, LeastCosine);
    }
}
