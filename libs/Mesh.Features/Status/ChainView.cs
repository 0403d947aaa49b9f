using System.ComponentModel;
using Mesh.Contracts.Experts;

namespace Mesh.Features.Status;

/// <summary>Where the layers of a split model are.</summary>
public sealed record ChainView(
    [property: Description("In the order of their layers.")] IReadOnlyList<StageView> Stages,
    [property: Description("Why answers wait: a stage is being replaced. Null while it computes.")] string? Pause)
{
    /// <summary>Null unless it is split, and loaded or being loaded. The status of one that is lost or leaving still has its last chain.</summary>
    public static ChainView? Of(ExpertStatus status, Func<string, string>? hostOfWorker = null)
    {
        if (status is not { Chain: { } chain, State: ExpertState.Loading or ExpertState.Ready or ExpertState.Draining })
            return null;
        var total = chain.Stages.Sum(stage => (double)stage.ComputeMilliseconds + stage.LinkMilliseconds);
        return new([.. chain.Stages.Select(stage => new StageView(
            stage.Host, stage.IsJoined ? "joined" : "worker", stage.Layers.First, stage.Layers.End - 1, stage.MemoryBytes, stage.Offload?.Device, stage.Offload?.GpuLayers,
            stage.ComputeMilliseconds, stage.LinkMilliseconds, ShareOf(stage.ComputeMilliseconds), ShareOf(stage.LinkMilliseconds),
            stage.IsJoined || hostOfWorker is null ? stage.Host : hostOfWorker(stage.Host), stage.Offload?.GpuBytes, stage.Kernels))], chain.Pause);

        double ShareOf(float milliseconds) => total > 0 ? Math.Round(milliseconds / total, 4) : 0;
    }
}

public sealed record StageView(
    [property: Description("Its name in /mesh/machines.")] string Host,
    [property: Description("worker or joined.")] string Kind,
    [property: Description("Counted from 0.")] int FirstLayer,
    int LastLayer, long MemoryBytes,
    [property: Description("cpu, or its GPUs. Null until it is loaded.")] string? Device,
    int? GpuLayers,
    [property: Description("What a recent token has spent in this stage. 0 until one is measured.")] float ComputeMilliseconds,
    [property: Description("The same for its way from the worker to this stage and back.")] float LinkMilliseconds,
    [property: Description("Of a token's time in all stages and links, 0 to 1.")] double ComputeShare,
    double LinkShare,
    [property: Description("As in /mesh/machines.")] string HostName,
    [property: Description("The part of its memory on GPUs. Null until it is loaded.")] long? GpuBytes,
    [property: Description("Its CPU kernels, such as mesh avx512. Null until it is loaded, and wholly on a GPU.")] string? Kernels);

/// <summary>A machine's part of a split model.</summary>
public sealed record MachineStageView(
    [property: Description("Of the model, as are name, state and pause.")] string Id, string Name, string State, string? Pause, StageView Stage);
