using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;

namespace Mesh.Inference.Tests.Experts;

public sealed class WarmUpTests
{
    [Theory]
    [InlineData("CUDA0 (Tesla T4)", 33, 35, 512), InlineData("Vulkan0 (Intel UHD Graphics)", 33, 4, 80), InlineData("Vulkan0 (Intel UHD Graphics)", 33, 1, 32)]
    [InlineData("CUDA0 (Tesla T4)", 20, 35, 0), InlineData("Vulkan0 (llvmpipe (LLVM 15.0.6, 256 bits))", 33, 35, 0)]
    public void A_GPU_with_the_whole_model_reads_a_full_batch_unless_it_is_slow(string device, int layers, float tokensPerSecond, int batch) =>
        Assert.Equal(batch, WarmUp.BatchOf(new Offload(device, layers, 33, 0, null), new(0, tokensPerSecond), full: 512));

    [Theory, InlineData(5, 1000), InlineData(800, 20)]
    public void A_small_model_is_timed_after_its_kernels_are_compiled(long megabytes, float guess)
    {
        var speeds = new Queue<float>([20, 1000]);
        Assert.Equal(guess, WarmUp.Guess(megabytes << 20, () => new(0, speeds.Dequeue())).Generated);
    }
}
