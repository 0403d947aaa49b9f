using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>What a worker computes with.</summary>
/// <param name="Backend"><see cref="Cpu"/>, <c>cuda</c>, <c>vulkan</c> or <c>metal</c>.</param>
/// <param name="Gpus">Those that it uses; none with <see cref="Cpu"/>.</param>
public sealed record Hardware(string Backend, IReadOnlyList<Gpu> Gpus)
{
    public const string Cpu = "cpu";

    public static Hardware CpuOnly { get; } = new(Cpu, []);
}

/// <param name="Name">As llama.cpp numbers it, such as <c>CUDA0</c>.</param>
/// <param name="Description">As its driver names it, such as <c>NVIDIA GeForce RTX 4090</c>.</param>
/// <param name="TotalBytes">Its memory.</param>
/// <param name="BudgetBytes">What all models together may take of it.</param>
/// <param name="SharesMemory">Its memory is the machine's own, as that of an integrated GPU or of Apple Silicon.</param>
public sealed record Gpu(string Name, string Description, long TotalBytes, long BudgetBytes, bool SharesMemory);

/// <summary>Where a loaded model computes.</summary>
/// <param name="Device"><see cref="Hardware.Cpu"/>, or its GPUs, such as <c>CUDA0 (NVIDIA GeForce RTX 4090)</c>, separated by commas.</param>
/// <param name="GpuLayers">0 to <paramref name="Layers"/>.</param>
/// <param name="Layers">Its blocks, and the output as one more, as llama.cpp counts.</param>
/// <param name="GpuBytes">Its weights there, and what is kept there for its cache and its batches.</param>
/// <param name="Reason">One sentence on why it has fewer layers there than could be expected; null where nothing is amiss.</param>
public sealed record Offload(string Device, int GpuLayers, int Layers, long GpuBytes, string? Reason = null)
{
    /// <summary>In a mixture of experts, those of <see cref="GpuLayers"/> whose expert tensors lie in main memory.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int CpuExpertLayers { get; init; }

    /// <summary>Tokens whose cache is part of <see cref="GpuBytes"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int CacheTokens { get; init; }

    /// <summary>The CPU only looks up the input.</summary>
    [JsonIgnore]
    public bool IsWhole => GpuLayers == Layers && CpuExpertLayers == 0;
}
