using Mesh.Contracts.Experts;
using Mesh.Inference;
using Mesh.Testing;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

/// <summary>The bundled models all have one size.</summary>
[Trait("Suite", "Full")]
public sealed class BudgetTests
{
    private static readonly ExpertSpec First = Spec(Checkout.Model("code")), Second = Spec(Checkout.Model("unix"));

    [SkippableFact]
    public async Task Unloading_a_model_frees_the_GPU_for_the_next()
    {
        var options = new InferenceOptions { GpuBudget = await BytesAsync(layers: -1) };
        await using (await OnGpuAsync(First, options))
        {
            await using var crowded = await LoadAsync(Second, options);
            Assert.Equal((Hardware.Cpu, 0), (crowded.Card.Offload!.Device, crowded.Card.Offload.GpuLayers));
            Assert.Contains("GPU memory", crowded.Card.Offload.Reason);
        }
        await using var next = await OnGpuAsync(Second, options);
    }

    [SkippableFact]
    public async Task A_model_that_does_not_fit_gets_the_layers_that_do()
    {
        await using var gpu = await LoadAsync(Second, new() { GpuBudget = await BytesAsync(layers: 3) });
        await using var cpu = await OnCpuAsync(Second);
        TestGpu.AssertIs(gpu.Card.Offload!.Device);
        Assert.Equal((3, 5), (gpu.Card.Offload.GpuLayers, gpu.Card.Offload.Layers));
        await Band.AssertWithinAsync(await Band.ReadAsync(gpu, Chat.Text("unix", 17)), cpu);
    }

    private static async Task<long> BytesAsync(int layers)
    {
        await using var expert = await OnGpuAsync(First with { GpuLayers = layers });
        return expert.Card.Offload!.GpuBytes;
    }
}
