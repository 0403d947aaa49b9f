using Mesh.Contracts.Experts;

namespace Mesh.Inference.Offloading;

/// <summary>How many layers one attempt to load a model may put on GPUs.</summary>
/// <param name="IsExact">Somebody asked for so many, so they are tried even if they do not seem to fit.</param>
/// <param name="Failures">Of the attempts before it.</param>
/// <param name="LeavesExperts">All expert tensors of a mixture stay in main memory.</param>
internal readonly record struct LayerWish(int Max, bool IsExact, int Failures = 0, bool LeavesExperts = false)
{
    public static LayerWish Cpu => default;

    /// <param name="gpuLayers">See <see cref="ExpertSpec.GpuLayers"/>.</param>
    public static LayerWish Of(int gpuLayers, int layers) => gpuLayers == 0 ? Cpu : new(gpuLayers > 0 ? Math.Min(gpuLayers, layers) : layers, gpuLayers != ExpertSpec.FittingLayers);

    /// <summary>Three quarters, then half of those, then none: every attempt reads the whole file.</summary>
    /// <param name="placed">Layers that the failed attempt had on GPUs.</param>
    /// <param name="leftExperts">It had expert tensors in main memory. They must not fill the room that fewer layers leave.</param>
    public LayerWish After(int placed, bool leftExperts = false) =>
        new(Failures switch { 0 => placed * 3 / 4, 1 => placed / 2, _ => 0 }, IsExact: false, Failures + 1, leftExperts);
}
