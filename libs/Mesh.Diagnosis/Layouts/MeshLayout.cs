using Mesh.Contracts.Experts;
using Mesh.Pools.Queueing;

namespace Mesh.Diagnosis.Layouts;

/// <summary>Which models can answer on which machines, at one moment.</summary>
/// <param name="Machines">Those that are connected, by name.</param>
/// <param name="Models">By the id of the expert.</param>
/// <param name="Ensembles">The ids of the experts that mix their tokens under each name.</param>
/// <param name="Limits">Of each pool's queue, with one replica.</param>
public sealed record MeshLayout(
    IReadOnlyDictionary<string, LayoutMachine> Machines, IReadOnlyDictionary<string, LayoutModel> Models,
    IReadOnlyDictionary<string, IReadOnlyList<string>> Ensembles, QueueLimits Limits)
{
    /// <summary>The same for all workers that share their memory and cores.</summary>
    internal string ComputerOf(string machine) => Machines.GetValueOrDefault(machine)?.Memory.Machine ?? machine;

    internal IReadOnlyList<LayoutReplica> ReplicasOf(string expert) => Models.GetValueOrDefault(expert)?.Replicas ?? [];

    internal int SlotsOf(string pool)
    {
        var counts = Models.Values.Where(model => model.Pool == pool).Select(model => model.Replicas.Count).ToList();
        return (Limits.ConcurrentGrows ? Limits.For(counts.Append(1).Max(), counts.Sum()) : Limits).MaxConcurrent;
    }
}

/// <summary>A worker or a joined machine.</summary>
public sealed record LayoutMachine(string Name, MachineMemory Memory)
{
    /// <summary>Null for a joined machine.</summary>
    public WorkerProfile? Worker { get; init; }

    public Computer? Computer { get; init; }

    /// <summary>It is trusted, and runs the models that a vote gives it.</summary>
    public bool TakesModels { get; init; }
}

/// <param name="Name">As clients know it.</param>
/// <param name="Pool">Models of one pool share a queue.</param>
/// <param name="Replicas">At least one, in the order in which requests load them.</param>
public sealed record LayoutModel(ExpertSpec Spec, string Name, string Pool, IReadOnlyList<LayoutReplica> Replicas)
{
    /// <summary>It has a field of its own, which recent questions may not have touched.</summary>
    public bool IsSpecialist { get; init; }

    /// <summary>A vote has named its machines.</summary>
    public bool IsPlaced { get; init; }

    internal ModelCard Card => Replicas[0].Card;

    /// <summary>The mesh has its files, so other machines can get them.</summary>
    internal bool IsMovable => Spec.Source.Kind is SourceKind.File or SourceKind.Hub && !Card.IsSplit;

    internal bool TakesTuning => Replicas.All(replica => replica.Status.TakesTuning);
}

/// <param name="Status">With its card and its memory.</param>
/// <param name="KeepAlive">See <see cref="ExpertSpec.KeepAlive"/>.</param>
public sealed record LayoutReplica(string Machine, ExpertStatus Status, TimeSpan? KeepAlive = null)
{
    internal ModelCard Card => Status.Model!;

    /// <summary>Of its layers, 0 to 1.</summary>
    internal double GpuShare { get; init; } = Status.Model!.Offload is not null ? LoadedExpert.Of(Status.Id, Status.Model).GpuShare
        : Status.Model.GpuBytes > 0 ? Math.Min(1, (double)Status.Memory!.GpuBytes / Status.Model.GpuBytes) : 0;

    /// <summary>After a change, a conversation of so many tokens keeps its cache on the GPU. 0: as recorded.</summary>
    internal long GpuCacheTokens { get; init; }
}
