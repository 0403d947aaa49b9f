namespace Mesh.Inference.Native;

/// <summary>How llama.cpp is told to divide a model's weights between GPUs and main memory.</summary>
/// <param name="Gpus">Who gets how many of the last layers, in their order. The output counts as one.</param>
/// <param name="CpuExpertBlocks">So many blocks, from the first on, keep their expert tensors in main memory.</param>
/// <param name="IsWhole">All that a GPU can have is on one.</param>
internal sealed record WeightsSplit(IReadOnlyList<(GpuDevice Device, int Layers)> Gpus, int CpuExpertBlocks = 0, bool IsWhole = false)
{
    /// <summary>What follows a block's number in the names of a mixture's routed experts. Every token reads the shared ones, so those are not among them.</summary>
    public static readonly IReadOnlyList<string> ExpertTensors =
        [.. from part in (string[])["up", "gate", "down", "gate_up"] from kind in (string[])["exps", "chexps"] select $"ffn_{part}_{kind}"];

    public static WeightsSplit Cpu { get; } = new([]);

    /// <summary>A regular expression for the tensors that stay in main memory; null: there are none.</summary>
    public string? CpuTensors => CpuExpertBlocks == 0 ? null : $@"^blk\.({string.Join('|', Enumerable.Range(0, CpuExpertBlocks))})\.({string.Join('|', ExpertTensors)})\.";

    /// <summary>Metal makes all of a mapped file resident that lies between its first and its last tensor, so leaving some to the CPU would free nothing.</summary>
    /// <param name="backend">See <see cref="LlamaBuild.Backend"/>.</param>
    public bool MayMap(string? backend) => backend != "metal" || IsWhole || Gpus.Count == 0;
}
