using System.Globalization;
using Mesh.Hub.Progress;

namespace Mesh.Tool.Client;

internal sealed record ChainAnswer(IReadOnlyList<StageAnswer> Stages, string? Pause = null);

internal sealed record MachineStageAnswer(string Id, string Name, StageAnswer Stage, string? Pause = null);

internal sealed record StageAnswer(
    string Host, int FirstLayer, int LastLayer, long MemoryBytes, string? Device = null, double ComputeShare = 0, double LinkShare = 0,
    string? Kernels = null)
{
    public string Layers => FirstLayer == LastLayer ? $"layer {FirstLayer}" : $"layers {FirstLayer}-{LastLayer}";

    public string Describe() => $"{Layers} on {Host}: {Sizes.Of(MemoryBytes)}, {(Device == "cpu" ? "CPU" : Device ?? "loading")}"
        + (Kernels is null ? "" : $", kernels {Kernels}")
        + (ComputeShare + LinkShare > 0 ? string.Create(CultureInfo.InvariantCulture, $", {ComputeShare * 100:0} % of a token's time, link {LinkShare * 100:0} %") : "");
}
