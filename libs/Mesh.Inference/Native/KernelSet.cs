using Mesh.Kernels.Vectors;

namespace Mesh.Inference.Native;

/// <summary>What a model computes with on the CPU.</summary>
/// <param name="Variant">ggml's kernels; null where the build has one set.</param>
/// <param name="Own">The instructions of the mesh's kernels, which take the operations that they serve. Null: ggml computes all.</param>
/// <param name="Repacks">ggml may copy weights into a layout of its own. It then computes their products too.</param>
internal sealed record KernelSet(CpuVariant? Variant, InstructionSet? Own = null, bool Repacks = true)
{
    /// <summary>For a model that computes nothing.</summary>
    public static KernelSet Any { get; } = new(Variant: null);

    public string Name => (Own, Repacks) switch
    {
        (null, _) => $"ggml {Variant?.Name}".TrimEnd(),
        (_, true) => $"mesh {Own}+ggml".ToLowerInvariant(),
        _ => $"mesh {Own}".ToLowerInvariant(),
    };
}
