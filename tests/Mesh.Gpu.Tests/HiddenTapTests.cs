using System.Numerics.Tensors;
using Mesh.Inference.Native;
using Mesh.Inference.Splitting;
using Mesh.Inference.Tests.Splitting;
using Mesh.Testing.Models;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

[Trait("Suite", "Full")]
public sealed class HiddenTapTests
{
    [SkippableTheory, InlineData("qwen3", 3), InlineData("qwen3", 1), InlineData("lfm2", 4)]
    public async Task A_stage_on_the_GPU_gives_the_hidden_states_of_the_CPU_in_their_order(string family, int gpuLayers)
    {
        // This finds the GPU.
        await using var expert = await OnCpuAsync(Spec(TodayModels.Path(family)));
        var model = SplitModel.Open(TodayModels.Path(family));

        var cpu = BareStage.Run(model, new(0, 2), 12, null);
        var gpu = BareStage.Run(model, new(0, 2), 12, null, split: new([(GpuDevices.All[0], gpuLayers)]));

        Assert.All(cpu.Chunk(model.Width).Zip(gpu.Chunk(model.Width)), rows => Assert.InRange(TensorPrimitives.CosineSimilarity(rows.First, rows.Second), 0.999f, 1.001f));
    }
}
