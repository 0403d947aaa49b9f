using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Testing;
using Mesh.Testing.Models;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

/// <summary>The mesh's CPU kernels beside a GPU, which borrows the CPU's weights for a batch of 32 tokens or more.</summary>
[Trait("Suite", "Full")]
public sealed class KernelTests
{
    private static readonly InferenceOptions Ggml = new() { Kernels = KernelSource.Ggml };

    public KernelTests() => OwnKernels.SkipIfMissing();

    /// <summary>Of five layers: the output alone, and two blocks with it.</summary>
    [SkippableTheory, InlineData(1), InlineData(3)]
    public async Task A_quantized_model_that_is_partly_on_the_GPU_answers_as_ggml_on_the_CPU(int layers)
    {
        using var model = new QuantizedModel(Checkout.Model("unix"), "Q4_K", "attn");
        await using var gpu = await OnGpuAsync(Spec(model.Path) with { GpuLayers = layers });
        await using var cpu = await OnCpuAsync(Spec(model.Path), Ggml);
        Assert.StartsWith("mesh", gpu.Card.Kernels);
        using var chat = new Chat(gpu);
        // Each long batch follows single tokens, or comes before them.
        foreach (var skip in (int[])[0, 48])
            await chat.GreedyAsync(Chat.Text("unix", 48, skip), 4);
        await Band.AssertWithinAsync(chat.Steps, cpu);
    }

    [SkippableFact]
    public async Task A_quantized_mixture_whose_experts_are_in_main_memory_answers_as_ggml_on_the_CPU()
    {
        using var model = new QuantizedModel(TodayModels.Path("gpt-oss"), "Q8_0");
        var (spec, options) = (Spec(model.Path), new InferenceOptions { MaxContext = 2048, MaxSequences = 1 });
        long whole;
        await using (var fitting = await OnGpuAsync(spec, options))
        {
            Assert.Null(fitting.Card.Kernels);
            whole = fitting.Card.Offload!.GpuBytes;
        }
        // The experts of one layer have 0.08 MB.
        await using LlamaExpert gpu = await OnGpuAsync(spec, options with { GpuBudget = whole - 100_000 }), cpu = await OnCpuAsync(spec, Ggml);
        Assert.True(gpu.Card is { Offload.CpuExpertLayers: > 0, Kernels: ['m', 'e', 's', 'h', ..] });
        using Chat there = new(gpu), here = new(cpu);
        foreach (var tokens in (int[][])[[.. Enumerable.Range(0, 48).Select(n => 110 + n * 7 % 20)], [115], [120]])
        {
            var (actual, expected) = ((await there.AddAsync(tokens)).Distributions[0], (await here.AddAsync(tokens)).Distributions[0]);
            var best = expected.Ids.ToArray().Zip(expected.LogProbabilities.ToArray()).OrderByDescending(token => token.Second).Take(3);
            foreach (var (id, logProbability) in best)
                Assert.Equal(logProbability, actual.LogProbabilities[actual.Ids.IndexOf(id)], 0.3f);
        }
    }
}
