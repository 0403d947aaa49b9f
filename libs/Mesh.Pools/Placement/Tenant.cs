using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools.Placement;

/// <summary>An expert as <see cref="WorkerChoice"/> sees it.</summary>
/// <param name="Card">Null until its header is read. Its <see cref="ModelCard.Offload"/> counts only if it <see cref="IsLoaded"/>.</param>
/// <param name="Worker">The <see cref="WorkerProfile.Key"/> of the worker that has it, if that is known.</param>
public sealed record Tenant(ExpertSpec Spec, ModelCard? Card, string? Worker = null)
{
    /// <summary>It is in the memory of its worker, so a move costs something.</summary>
    public bool IsLoaded { get; init; }

    /// <summary>The keys of the workers that cannot load it.</summary>
    public IReadOnlyCollection<string> RefusedBy { get; init; } = [];

    /// <summary>The expert that it is a replica of.</summary>
    public ExpertId Expert => Spec.ReplicaOf ?? Spec.Id;

    /// <summary>What the worker has of it in memory, for this router or another.</summary>
    internal LoadedExpert? LoadedOn(WorkerProfile worker) => IsLoadedOn(worker) ? LoadedExpert.Of(Spec.Id, Card) : worker.Experts.FirstOrDefault(e => e.Id == Spec.Id);

    internal bool IsLoadedOn(WorkerProfile worker) => IsLoaded && Worker == worker.Key;

    internal long Bytes => Card?.MemoryBytes ?? 0;

    internal WeightsFile? Weights => Footprint.SharedOf(Card);

    /// <summary>The card from a worker without a GPU does not tell, so its size stands in.</summary>
    internal long WantedGpuBytes => Spec.GpuLayers == 0 ? 0 : Card is { GpuBytes: > 0 } card ? card.GpuBytes : Bytes;

    /// <summary>What it takes on a worker with a GPU, or would like to.</summary>
    internal long GpuBytes => IsLoaded && Card?.Offload is { } offload ? offload.GpuBytes : WantedGpuBytes;
}
